// The order of a sworm's names, while these change and move to cold storage and back.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Directory } from "../../../../src/node/directory/directory.ts"
import { SortedNameCache } from "../../../../src/node/directory/sortedNameCache.ts"
import type { NameEntry } from "../../../../src/protocol/rules/claims.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { Replica } from "../../../../src/protocol/rules/replica.ts"
import { nameKey } from "../../../../src/protocol/wire/wire.ts"
import type { RegistryChange, StoredQuery } from "../../../../src/Registry.ts"
import { LateBound } from "../../../../src/util/lateBound.ts"
import { SLICE_SIZE } from "../../../../src/util/pacing/timeSlicing.ts"
import { Topic } from "../../../../src/util/concurrency/topic.ts"

const SECTION = "1/a"

/** The metadata makes the records fill several chunks of cold storage, which can then be compacted. */
const entryOf = (groups: ReadonlyArray<string>): NameEntry => ({
  tombstone: undefined,
  claim: {
    epoch: 1,
    mode: "live",
    registrations: [`1/${SECTION}`],
    continuity: 0,
    start: 0,
    merged: [],
    spec: { type: "Room", args: null, restart: "transient" },
    metadata: "x".repeat(600),
    groups
  }
})

const makeDirectory = (): { readonly directory: Directory; readonly replica: Replica } => {
  const replica: Replica = new Replica(SECTION, (section, key, _, value) => directory.apply(section, key, value))
  const directory: Directory = new Directory({
    isGone: () => false,
    isOwn: () => false,
    cold: () => replica,
    coolAfterMs: 0,
    coolFrom: 0,
    nowMs: () => 0,
    wallMs: () => 0,
    listener: new LateBound()
  }, Effect.runSync(Topic.make<RegistryChange>(1)))
  return { directory, replica }
}

/** Reads a page, and calls `onBreak` whenever the order is still incomplete. */
const pageOf = (sortedNames: SortedNameCache, query: StoredQuery, onBreak = (): void => {}): ReadonlyArray<string> => {
  while (true) {
    const names = sortedNames.page("Rooms", { ...query, limit: query.limit ?? Infinity })
    if (names !== undefined) return names
    onBreak()
  }
}

const numbered = (count: number): Array<string> => Array.from({ length: count }, (_, at) => `${at * 7919 % count}`)

describe("the cache of sorted names", () => {
  it.each([1, 2])(
    "has exactly the names of its sworm or group, whatever changes during its build (seed %i)",
    (seed) => {
      const random = seededRandom(seed)
      const { directory, replica } = makeDirectory()
      const model = new Map<string, ReadonlyArray<string>>()
      const write = (name: string, groups: ReadonlyArray<string> | undefined): void => {
        if (groups === undefined) model.delete(name)
        else model.set(name, groups)
        replica.write(nameKey("Rooms", name), groups && entryOf(groups))
      }
      const names = numbered(4 * SLICE_SIZE)
      for (const name of names) write(name, random() < 0.6 ? ["open"] : [])
      replica.write(nameKey("Halls", "of another sworm"), entryOf(["open"]))
      while (directory.cool());
      assert.isAbove(replica.coldSize, 3 * SLICE_SIZE)

      const change = (): void => {
        for (let step = 0; step < SLICE_SIZE; step++) {
          const [name, choice] = [names[Math.floor(random() * names.length)]!, random()]
          // A look at a slot takes the name out of cold storage without changing it.
          if (choice < 0.7) directory.slot("Rooms", name)
          else write(name, choice < 0.8 ? undefined : choice < 0.9 ? ["open"] : [])
        }
        while (replica.compactCold());
        if (random() < 0.3) directory.cool()
      }
      for (const query of [{}, { group: "open" }, { prefix: "12", after: "125" }, {}] as Array<StoredQuery>) {
        const { after = "", group, prefix = "" } = query
        const page = pageOf(directory.sortedNames, query, change)
        const expected = [...model].filter(([name, groups]) =>
          name > after && name.startsWith(prefix) && (group === undefined || groups.includes(group))
        )
        assert.deepStrictEqual(page, expected.map(([name]) => name).sort())
        change()
      }
    }
  )

  it.each([1000, 10_000])("reads its %i names only once, in time slices, however many pages are requested", (count) => {
    let read = 0
    const sortedNames = new SortedNameCache(function* () {
      for (const name of numbered(count)) yield (read++, name)
    })
    let breaks = 0
    const listed = [...pageOf(sortedNames, { limit: 50 }, () => assert.strictEqual(read, ++breaks * SLICE_SIZE))]
    while (listed.length < count) listed.push(...pageOf(sortedNames, { limit: 50, after: listed.at(-1) }))
    assert.deepStrictEqual(listed, numbered(count).sort())
    assert.strictEqual(read, count)
  })

  it("is not kept if there are only a few names", () => {
    const sortedNames = new SortedNameCache(() => ["b", "a"])
    assert.deepStrictEqual(pageOf(sortedNames, {}), ["a", "b"])
    assert.isTrue(sortedNames.isEmpty)
  })
})
