// Nightly only.
// Encoded entries: frames that are read or written without objects equal those with objects.
import { assert, describe, it } from "@effect/vitest"
import { packSync, unpackSync } from "../../adapters/gossip/replication/deltaFrames.ts"
import { decodeSync, encodeSync, type SyncMessage } from "../../adapters/gossip/frames.ts"
import type { Claim, NameEntry } from "../../src/protocol/rules/claims.ts"
import { msgpack } from "../../src/protocol/wire/codec.ts"
import { nameKey, parseKey } from "../../src/protocol/wire/entries.ts"
import { PackedEntries } from "../../src/protocol/wire/packedEntries.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import type { AnyDelta } from "../../src/protocol/rules/deltas.ts"
import { Replica } from "../../src/protocol/rules/replica.ts"
import { claim, entry, prepared, released, tombstone } from "./support.ts"

const BOOT = 1_797_000_000_000
const SECTION = `${BOOT}/a`

const deltas = (deltas: ReadonlyArray<AnyDelta>): SyncMessage & { readonly _tag: "Deltas" } => ({
  _tag: "Deltas",
  deltas,
  complete: true,
  floor: 7,
  awaited: false
})

const names = [
  "thing",
  "größe",
  "日本",
  "\ufeffmark",
  "line\nbreak",
  "half\ud800",
  "",
  "x".repeat(300),
  "y".repeat(600)
]
const argsOf = (at: number): unknown =>
  [
    null,
    { from: at },
    [1, -2, 3.5, at * 1e10],
    "text",
    new Uint8Array([1, 2]),
    undefined,
    new Date(at),
    [[[]]],
    2n ** 60n
  ][
    at % 9
  ]

/** Mostly plain claims, with the occasional oddity. */
const valueOf = (below: (limit: number) => number): NameEntry | undefined => {
  const epoch = below(2) === 0 ? below(1e5) : BOOT + below(1e5)
  const id = `${below(1e6)}/${BOOT + below(2)}/${below(5) === 0 ? "bär" : "b"}`
  const start = (BOOT + below(1e6)) * 1024
  const plain: Partial<Claim> = {
    start,
    continuity: start + below(9),
    spec: { type: `T${below(3)}`, args: argsOf(below(90)), restart: below(2) === 0 ? "permanent" : "temporary" },
    metadata: below(4) === 0 ? argsOf(below(90)) ?? undefined : undefined
  }
  switch (below(16)) {
    case 0:
      return entry(claim(epoch, [id], { ...plain, groups: ["one", "two"] }))
    case 1:
      return entry(claim(epoch, [id, "1/1/a"], plain))
    case 2:
      return entry(released(epoch, [id], SECTION))
    case 3:
      return entry(prepared(epoch, [id]), tombstone(3, ["1/1/a"]))
    case 4:
      return entry(claim(epoch, ["007/1/a"], plain))
    case 5:
      return undefined
    default:
      return entry(claim(epoch, [id], plain))
  }
}

const filled = (seed: number, keys: number): Replica => {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const replica = new Replica(SECTION, () => {})
  replica.write("sThings", { types: ["T0"], placement: "p", maxChildren: Infinity, machine: "m", hasSends: true })
  for (let at = 0; at < keys; at++) {
    replica.write(
      nameKey(below(9) === 0 ? "Others" : "Things", `${names[below(names.length)]!}${below(keys)}`),
      valueOf(below)
    )
  }
  return replica
}

/** A replica that takes names without objects, as the directory lets it. */
const taking = (): Replica & { readonly stored: () => number } => {
  let stored = 0
  const objects = new Set<string>()
  const replica: Replica = new Replica(`${BOOT}/taking`, (_section, key, _before, after) => {
    const parsed = parseKey(key)
    if (parsed?._tag === "Name") replica.thaw(parsed.sworm, parsed.name)
    if (after === undefined) objects.delete(key)
    else objects.add(key)
  }, {
    arrivals: (_section, sworm) => ({
      isNeeded: (name) => objects.has(nameKey(sworm, name)),
      onStored: undefined,
      count: (names) => void (stored += names)
    })
  })
  return Object.assign(replica, { stored: () => stored })
}

const sent = (replica: Replica): unknown => replica.deltasFor(new Map(), Infinity, SECTION)

describe("packed registry entries", () => {
  it("encode to the same bytes as entry objects", () => {
    for (let seed = 1; seed <= 30; seed++) {
      const writer = filled(seed, 150)
      const plain = deltas(writer.deltasFor(new Map(), Infinity))
      const packed = packSync(deltas(writer.packedFor(new Map(), Infinity)))
      assert.deepStrictEqual(packed.slice(), msgpack.encode(encodeSync(plain)).slice(), `seed ${seed}`)
    }
  })

  it("decode like entry objects, and are stored without creating objects", () => {
    for (let seed = 1; seed <= 30; seed++) {
      const writer = filled(seed, 400)
      const usual = new Replica(`${BOOT}/usual`, () => {})
      const packed = taking()
      const middle = writer.version(SECTION) >> 1
      for (const to of [middle, Infinity]) {
        const have = new Map([[SECTION, packed.version(SECTION)]])
        const frame = packSync(deltas(writer.packedFor(have, to === Infinity ? Infinity : 20_000)))
        const message = decodeSync(msgpack.decode(frame))
        const unpacked = unpackSync(frame)
        if (message._tag !== "Deltas" || unpacked._tag !== "Deltas") return assert.fail("other messages")
        for (const delta of message.deltas) assert.isTrue(usual.apply(delta))
        for (const delta of unpacked.deltas) assert.isTrue(packed.apply(delta))
      }
      assert.isAbove(packed.stored(), 50, `seed ${seed}`)
      assert.deepStrictEqual(sent(packed), sent(usual), `seed ${seed}`)
      assert.deepStrictEqual(packed.sizeOf(SECTION), usual.sizeOf(SECTION))
      // forwarded from cold storage, the bytes are the same
      const passedOn = packSync(deltas(packed.packedFor(new Map(), Infinity, SECTION)))
      assert.deepStrictEqual(
        passedOn.slice(),
        msgpack.encode(encodeSync(deltas(usual.deltasFor(new Map(), Infinity, SECTION)))).slice()
      )
    }
  })

  it("are cut at the size limit, without a gap", () => {
    const writer = filled(3, 500)
    const copy = taking()
    let frames = 0
    for (; copy.version(SECTION) < writer.version(SECTION); frames++) {
      const frame = packSync(deltas(writer.packedFor(copy.versions(), 6000)))
      assert.isBelow(frame.length, 7000)
      const message = unpackSync(frame)
      if (message._tag === "Deltas") { for (const delta of message.deltas) assert.isTrue(copy.apply(delta)) }
    }
    assert.isAbove(frames, 5)
    assert.deepStrictEqual(sent(copy), sent(writer))
  })

  it("that are announced but missing are rejected", () => {
    const frame = packSync(deltas(filled(5, 60).packedFor(new Map(), Infinity)))
    const message = unpackSync(frame)
    const entries = message._tag === "Deltas" ? message.deltas[0]!.entries : undefined
    if (!(entries instanceof PackedEntries)) return assert.fail("no packed entries")
    assert.strictEqual(PackedEntries.check(entries.bytes, entries.count, 0).count, entries.count)
    for (const count of [entries.count + 1, 2 ** 30]) assert.throws(() => PackedEntries.check(entries.bytes, count, 0))
  })

  it("merge to the same result in steps as in one go", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const writer = filled(seed, 3000)
      const message = unpackSync(packSync(deltas(writer.packedFor(new Map(), Infinity))))
      if (message._tag !== "Deltas") return assert.fail("another message")
      const [whole, stepped] = [taking(), taking()]
      whole.apply(message.deltas[0]!)
      let steps = 0
      while (stepped.applyDeltaUpToLimit(message.deltas[0]!, seed) === "some") steps++
      assert.isAbove(steps, 10, `seed ${seed}`)
      assert.strictEqual(stepped.stored(), whole.stored(), `seed ${seed}`)
      assert.deepStrictEqual(sent(stepped), sent(whole), `seed ${seed}`)
      // each name is found by its hash, which was computed ahead
      for (const key of whole.keysOf(SECTION)) assert.isDefined(stepped.get(SECTION, key), key)
    }
  })

  it("that are damaged are rejected or decode like entry objects, and stored entries stay readable", () => {
    const read = (decode: () => SyncMessage): SyncMessage | undefined => {
      try {
        return decode()
      } catch {
        return undefined
      }
    }
    const random = seededRandom(11)
    const below = (limit: number): number => Math.floor(random() * limit)
    const frame = packSync(deltas(filled(5, 60).packedFor(new Map(), Infinity))).slice()
    let accepted = 0
    for (let round = 0; round < 1000; round++) {
      const damaged = frame.slice(0, below(20) === 0 ? below(frame.length) : frame.length)
      for (let i = below(3); i >= 0; i--) damaged[below(damaged.length)] = below(3) === 0 ? 0xc0 : below(256)
      const usual = read(() => decodeSync(msgpack.decode(damaged)))
      const packed = read(() => unpackSync(damaged))
      if (usual?._tag !== "Deltas" || packed?._tag !== "Deltas") {
        assert.strictEqual(packed?._tag, usual?._tag, `round ${round}`)
        continue
      }
      accepted++
      const listed = packed.deltas.map((delta) => ({ ...delta, entries: [...delta.entries] }))
      assert.deepStrictEqual({ ...packed, deltas: listed }, usual, `round ${round}`)
      const copies = [taking(), new Replica("1/usual", () => {})] as const
      for (const delta of packed.deltas) copies[0].apply(delta)
      for (const delta of usual.deltas) copies[1].apply(delta)
      assert.deepStrictEqual(sent(copies[0]), sent(copies[1]), `round ${round}`)
    }
    assert.isAbove(accepted, 100)
  })
})
