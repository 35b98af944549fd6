// Optional parts of a claim: groups, aliases, timers and links.
import { assert, describe, it } from "@effect/vitest"
import { Schema } from "effect"
import type { Claim, Extras, Link, Timer } from "../../src/protocol/rules/claims.ts"
import {
  applyChange,
  type Change,
  extrasOf,
  failuresFromStamps,
  type HandledFailures,
  mustRestartForLink,
  nextFiringMs,
  NO_EXTRAS,
  recordHandledFailures,
  stampsOf,
  withExtras
} from "../../src/protocol/rules/claimExtras.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { claim, int, list } from "./support.ts"

const word = Schema.Literals(["", "a", "b", "c", "日本", "__proto__"])

const anyTimer = Schema.Struct({
  id: word,
  atMs: int(0, 1000),
  everyMs: Schema.UndefinedOr(int(10, 1000)),
  tag: word,
  payload: Schema.NullOr(word)
})

const anyLink = Schema.Struct({
  strategy: Schema.Literals(["one_for_all", "rest_for_one"]),
  names: list(word, 0, 3),
  failed: int(0, 9),
  answered: int(0, 9)
})

const anyChange: Schema.Codec<Change> = Schema.Union([
  Schema.TaggedStruct("Join", { group: word }),
  Schema.TaggedStruct("Leave", { group: word }),
  Schema.TaggedStruct("Alias", { alias: word }),
  Schema.TaggedStruct("Unalias", { alias: word }),
  Schema.TaggedStruct("Metadata", { metadata: Schema.UndefinedOr(word) }),
  Schema.TaggedStruct("SetTimer", { timer: anyTimer }),
  Schema.TaggedStruct("ClearTimer", { id: word }),
  Schema.TaggedStruct("Link", { link: Schema.UndefinedOr(anyLink) }),
  Schema.TaggedStruct("Renew", {})
])

const fresh = claim(1, ["1/a"])
const apply = (changes: ReadonlyArray<Change>, to: Claim = fresh): Claim => changes.reduce(applyChange, to)

/** Freezes a claim: it is shared with messages in flight, so no code may change it. */
const frozen = <A>(value: A): A => {
  if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value)
    for (const part of Object.values(value)) frozen(part)
  }
  return value
}

const timer = (id: string, atMs = 1): Timer => ({ id, atMs, everyMs: undefined, tag: "Tick", payload: null })
const link = (names: ReadonlyArray<string>, answered = 0, strategy: Link["strategy"] = "one_for_all"): Link => ({
  strategy,
  names,
  failed: 0,
  answered
})

describe("applyChange", () => {
  const joined = claim(1, ["1/a"], { groups: ["g", "h"] })
  const rich = withExtras(fresh, { aliases: ["x", "y"], timers: [timer("s"), timer("t")], link: link(["a", "b"]) })
  const extrasAfter = (change: Change): Extras => extrasOf(applyChange(rich, change))

  const cases: ReadonlyArray<readonly [string, Change, Claim, Partial<Claim>]> = [
    ["adds a group at the end", { _tag: "Join", group: "i" }, joined, { groups: ["g", "h", "i"] }],
    ["removes a group", { _tag: "Leave", group: "g" }, joined, { groups: ["h"] }],
    ["sets metadata", { _tag: "Metadata", metadata: { a: 1 } }, joined, { metadata: { a: 1 } }],
    ["removes metadata", { _tag: "Metadata", metadata: undefined }, { ...joined, metadata: 1 }, {
      metadata: undefined
    }]
  ]
  it.each(cases)("%s, and leaves the rest as it is", (_, change, before, after) => {
    assert.deepStrictEqual(applyChange(before, change), { ...before, ...after })
  })

  const extraCases: ReadonlyArray<readonly [string, Change, Partial<Extras>]> = [
    ["adds an alias", { _tag: "Alias", alias: "z" }, { aliases: ["x", "y", "z"] }],
    ["removes an alias", { _tag: "Unalias", alias: "x" }, { aliases: ["y"] }],
    ["adds a timer", { _tag: "SetTimer", timer: timer("u") }, { timers: [timer("s"), timer("t"), timer("u")] }],
    ["replaces a timer with the same id", { _tag: "SetTimer", timer: timer("s", 9) }, {
      timers: [timer("t"), timer("s", 9)]
    }],
    ["removes a timer", { _tag: "ClearTimer", id: "t" }, { timers: [timer("s")] }],
    ["replaces the link", { _tag: "Link", link: link(["a", "c"], 7) }, { link: link(["a", "c"], 7) }],
    ["removes the link", { _tag: "Link", link: undefined }, { link: undefined }]
  ]
  it("keeps the failures of a link that is declared again, and doesn't restart for them twice", () => {
    const before = withExtras(fresh, { link: { ...link(["a", "b"]), failed: 5, answered: 8 } })
    const declare = (link: Link): Link | undefined => extrasOf(applyChange(before, { _tag: "Link", link })).link
    for (const answered of [7, 9]) {
      assert.deepStrictEqual(declare(link(["a", "b"], answered)), { ...link(["a", "b"]), failed: 5, answered: 8 })
    }
    assert.deepStrictEqual(declare(link(["a", "b"], 9, "rest_for_one")), {
      ...link(["a", "b"], 9, "rest_for_one"),
      failed: 5
    })
    assert.deepStrictEqual(declare(link(["b", "a"], 7)), link(["b", "a"], 7), "in another order it is another")
  })

  it.each(extraCases)("%s", (_, change, after) => {
    assert.deepStrictEqual(extrasAfter(change), { ...extrasOf(rich), ...after })
    assert.deepStrictEqual({ ...applyChange(rich, change), extras: undefined }, { ...rich, extras: undefined })
  })

  const nothings: ReadonlyArray<Change> = [
    { _tag: "Join", group: "g" },
    { _tag: "Leave", group: "i" },
    { _tag: "Alias", alias: "x" },
    { _tag: "Unalias", alias: "z" },
    { _tag: "ClearTimer", id: "u" },
    { _tag: "Renew" }
  ]
  it.each(nothings)("returns the same object if %j changes nothing", (change) => {
    const both = { ...rich, groups: joined.groups }
    assert.strictEqual(applyChange(both, change), both)
  })

  it("removes the field extras when its last entry is removed", () => {
    const steps: ReadonlyArray<readonly [Change, Change]> = [
      [{ _tag: "Alias", alias: "x" }, { _tag: "Unalias", alias: "x" }],
      [{ _tag: "SetTimer", timer: timer("t") }, { _tag: "ClearTimer", id: "t" }],
      [{ _tag: "Link", link: link(["a"]) }, { _tag: "Link", link: undefined }]
    ]
    for (const [there, back] of steps) {
      assert.isDefined(applyChange(fresh, there).extras)
      assert.deepStrictEqual(apply([there, back]), fresh)
    }
  })

  it.prop("has no further effect if a change is repeated, and never modifies its argument", [
    list(anyChange, 0, 12),
    anyChange
  ], ([before, change]) => {
    const start = frozen(apply(before.map(frozen), frozen({ ...fresh })))
    const once = frozen(applyChange(start, frozen(change)))
    assert.deepStrictEqual(applyChange(once, change), once)
  })

  it.prop(
    "keeps each group and alias once, one timer for each id, and no empty extras",
    [list(anyChange, 0, 25)],
    ([changes]) => {
      const { extras, groups } = apply(changes)
      assert.strictEqual(new Set(groups).size, groups.length)
      const { aliases, timers } = extras ?? NO_EXTRAS
      assert.strictEqual(new Set(aliases).size, aliases.length)
      assert.strictEqual(new Set(timers.map(({ id }) => id)).size, timers.length)
      if (extras !== undefined) assert.notDeepEqual(extras, NO_EXTRAS)
    }
  )

  it.prop(
    "reverts a change with its inverse",
    [list(anyChange, 0, 8), word],
    ([before, name]) => {
      const start = apply(before)
      const pairs: ReadonlyArray<readonly [Change, Change]> = [
        [{ _tag: "Join", group: name }, { _tag: "Leave", group: name }],
        [{ _tag: "Alias", alias: name }, { _tag: "Unalias", alias: name }],
        [{ _tag: "SetTimer", timer: timer(name) }, { _tag: "ClearTimer", id: name }]
      ]
      for (const [there, back] of pairs) {
        const without = applyChange(start, back)
        assert.deepStrictEqual(apply([there, back], without), without)
      }
    }
  )
})

describe("withExtras", () => {
  it("adds no extras if there are none", () => {
    assert.isUndefined(withExtras(fresh, {}).extras)
    assert.isUndefined(withExtras({ ...fresh, extras: NO_EXTRAS }, {}).extras)
    const full: Extras = {
      aliases: ["x"],
      timers: [timer("t")],
      leaseMs: 5,
      link: link(["a"]),
      isDown: true,
      replicas: { epoch: 2, seq: 1, nodes: ["1/a"], after: ["1/1/b"] }
    }
    assert.deepStrictEqual(withExtras(fresh, full).extras, full)
    assert.isUndefined(withExtras({ ...fresh, extras: full }, NO_EXTRAS).extras)
  })

  it.each<Partial<Extras>>([
    { aliases: [""] },
    { timers: [timer("")] },
    { leaseMs: 0 },
    { link: link([]) },
    { isDown: true },
    { replicas: { epoch: 1, seq: 0, nodes: [], after: [] } }
  ])("keeps %j alone, and adds no other field", (one) => {
    assert.deepStrictEqual(withExtras(fresh, one).extras, { ...NO_EXTRAS, ...one })
    assert.deepStrictEqual(extrasOf(withExtras(fresh, one)), { ...NO_EXTRAS, ...one })
  })

  it("reads a claim without the field as one without extras", () => assert.strictEqual(extrasOf({}), NO_EXTRAS))
})

describe("mustRestartForLink", () => {
  const names = ["a", "b", "c"]
  /** Returns which of three processes must restart, if they failed at these timestamps. */
  const following = (strategy: Link["strategy"], ...stamps: ReadonlyArray<number | undefined>) =>
    names.filter((name, i) =>
      mustRestartForLink(name, link(names, stamps[i] ?? 0, strategy), (other) => stamps[names.indexOf(other)])
    )

  it("one_for_all: is true after a later failure of any member", () => {
    assert.deepStrictEqual(following("one_for_all", 0, 0, 0), [])
    assert.deepStrictEqual(following("one_for_all", 5, 0, 3), ["b", "c"])
    assert.deepStrictEqual(following("one_for_all", 0, 0, 7), ["a", "b"])
    assert.deepStrictEqual(following("one_for_all", 4, 4, 4), [])
  })

  it("rest_for_one: is true after a later failure of an earlier member only", () => {
    assert.deepStrictEqual(following("rest_for_one", 5, 0, 3), ["b", "c"])
    assert.deepStrictEqual(following("rest_for_one", 0, 0, 7), [])
    assert.deepStrictEqual(following("rest_for_one", 0, 7, 0), ["c"])
    assert.deepStrictEqual(following("rest_for_one", 2, 9, 4), ["c"])
  })

  it("ignores unknown members, and a link of one process", () => {
    assert.deepStrictEqual(following("one_for_all", undefined, undefined, undefined), [])
    assert.isFalse(mustRestartForLink("a", link(["a"], 0), () => 99))
    assert.isFalse(mustRestartForLink("a", link([], 0), () => 99))
  })

  describe("when two linked processes fail at the same time, and the clock of one is ahead", () => {
    const failures = (b: number, c: number) => (name: string): number => name === "b" ? b : name === "c" ? c : 0
    const first = recordHandledFailures("a", link(names, 10), failures(90, 0), undefined, undefined)
    const both = recordHandledFailures("a", first.link, failures(90, 20), first, undefined)

    it("restarts for each failure that it learns of, and once for both if it learns of them together", () => {
      assert.strictEqual(first.link.answered, 90)
      assert.isFalse(mustRestartForLink("a", first.link, failures(90, 0), first))
      assert.isFalse(mustRestartForLink("a", first.link, failures(90, 10), first), "that was before the link")
      assert.isTrue(mustRestartForLink("a", first.link, failures(90, 20), first))
      assert.strictEqual(both.link.answered, 90)
      assert.isFalse(mustRestartForLink("a", both.link, failures(90, 20), both))
      assert.deepStrictEqual(recordHandledFailures("a", link(names, 10), failures(90, 20), undefined, undefined), both)
    })

    it("restarts for the other's failure even if it has failed itself", () => {
      const own = recordHandledFailures("a", link(names, 10), failures(0, 0), undefined, 95)
      assert.deepStrictEqual(own.link, { ...link(names, 95), failed: 95 })
      assert.isTrue(mustRestartForLink("a", own.link, failures(0, 20), own))
    })

    it("remembers across a move which failures it has already restarted for", () => {
      assert.deepStrictEqual(stampsOf(first.link, first), [90, 90, 10])
      const moved = failuresFromStamps(first.link, stampsOf(first.link, first)!)
      assert.isFalse(mustRestartForLink("a", first.link, failures(90, 0), moved))
      assert.isTrue(mustRestartForLink("a", first.link, failures(90, 20), moved))
      assert.isUndefined(stampsOf(first.link, undefined), "the claim says it")
    })

    it("compares only with the latest failure if it has no record, or the link has changed", () => {
      assert.isFalse(mustRestartForLink("a", first.link, failures(90, 20)))
      const changed = [{ ...first.link, answered: 91 }, { ...first.link, names: ["c", "b", "a"] }, {
        ...first.link,
        strategy: "rest_for_one" as const,
        names: ["b", "c", "a"]
      }]
      for (const link of changed) assert.isFalse(mustRestartForLink("a", link, failures(90, 20), first))
    })
  })

  it("doesn't restart again for a failure when an outdated link arrives after an unlink", () => {
    const failedAt = (b: number) => (name: string): number => name === "b" ? b : 0
    const followed = recordHandledFailures("a", link(names, 10), failedAt(90), undefined, undefined)
    const late = link(names, 50)
    assert.isFalse(mustRestartForLink("a", late, failedAt(90), followed))
    assert.isTrue(mustRestartForLink("a", late, failedAt(91), followed))
    assert.isFalse(
      mustRestartForLink("a", late, failedAt(90), failuresFromStamps(late, stampsOf(late, followed)!)),
      "nor after a move"
    )
  })

  // ---- many processes, each with its own clock, and late and unordered knowledge of the others

  interface Linked {
    link: Link
    answers: HandledFailures | undefined
    restarts: number
    /** When it last restarted and failed, by a clock that no process has. */
    restartedAt: number
    failedAt: number
    readonly aheadBy: number
    readonly known: Map<string, number>
  }

  /**
   * Simulates crashes and messages in random order, some of them lost. Then all claims are exchanged until nothing
   * changes.
   */
  const simulate = (strategy: Link["strategy"], size: number, crashes: number, seed: number) => {
    const random = seededRandom(seed)
    const members = Array.from({ length: size }, (_, i) => `p${i}`)
    const processes = new Map<string, Linked>(members.map((name) => [name, {
      link: link(members, 0, strategy),
      answers: undefined,
      restarts: 0,
      restartedAt: 0,
      failedAt: 0,
      aheadBy: random() < 0.5 ? 0 : Math.floor(random() * 100),
      known: new Map()
    }]))
    const messages: Array<readonly [to: string, from: string, failed: number]> = []
    const any = <A>(items: ReadonlyArray<A>): A => items[Math.floor(random() * items.length)]!
    let clock = 0
    let failures = 0
    const tell = (from: string): void => {
      for (const to of members) if (to !== from) messages.push([to, from, processes.get(from)!.link.failed])
    }
    const restart = (name: string, hasFailed: boolean): void => {
      const self = processes.get(name)!
      const failed = hasFailed
        ? Math.max(clock + self.aheadBy, self.link.answered + 1, ...[...self.known.values()].map((stamp) => stamp + 1))
        : undefined
      self.answers = recordHandledFailures(name, self.link, (other) => self.known.get(other), self.answers, failed)
      self.link = self.answers.link
      self.restartedAt = clock
      if (hasFailed) self.failedAt = clock
      self.restarts++
      tell(name)
    }
    const look = (name: string): void => {
      const { answers, known, link } = processes.get(name)!
      if (mustRestartForLink(name, link, (other) => known.get(other), answers)) restart(name, false)
    }
    const deliver = (isLost: boolean): void => {
      const [to, from, failed] = messages.splice(Math.floor(random() * messages.length), 1)[0]!
      const { known } = processes.get(to)!
      // timestamps only rise, as a claim's epoch does
      if (!isLost) known.set(from, Math.max(known.get(from) ?? 0, failed))
      if (!isLost) look(to)
    }
    while (failures < crashes) {
      clock++
      if (messages.length > 0 && random() < 0.8) deliver(random() < 0.2)
      else {
        failures++
        restart(any(members), true)
      }
    }
    const restarts = (): number => [...processes.values()].reduce((sum, one) => sum + one.restarts, 0)
    let rounds = 0
    for (let quiet = false; !quiet; rounds++) {
      assert.isBelow(rounds, 50, "they restart for ever")
      const seen = restarts()
      clock++
      for (const from of members) tell(from)
      while (messages.length > 0) deliver(false)
      quiet = restarts() === seen
    }
    return { all: [...processes.values()], total: restarts() }
  }

  it.prop(
    "one_for_all: every member has restarted since each crash, and restarts come to an end",
    [int(1, 7), int(0, 12), int(0, 1e9)],
    ([size, crashes, seed]) => {
      const { all, total } = simulate("one_for_all", size, crashes, seed)
      const lastAt = Math.max(...all.map(({ failedAt }) => failedAt))
      for (const { restartedAt } of all) assert.isAtLeast(restartedAt, lastAt)
      assert.isAtMost(total, crashes * size, "a crash restarts each once at most")
    }
  )

  it.prop(
    "rest_for_one: every member has restarted since each crash of an earlier one, and for no later one",
    [int(1, 7), int(0, 12), int(0, 1e9)],
    ([size, crashes, seed]) => {
      const { all, total } = simulate("rest_for_one", size, crashes, seed)
      for (const [i, { restartedAt }] of all.entries()) {
        for (const { failedAt } of all.slice(0, i)) assert.isAtLeast(restartedAt, failedAt)
      }
      assert.strictEqual(all[0]!.restartedAt, all[0]!.failedAt)
      assert.isAtMost(total, crashes * size)
    }
  )
})

describe("nextFiringMs", () => {
  const cases: ReadonlyArray<readonly [string, number, number, number, number]> = [
    ["is the first time if that is still ahead", 1000, 100, 0, 1000],
    ["is one period later at the first time", 1000, 100, 1000, 1100],
    ["is the first time until just before that time", 1000, 100, 999, 1000],
    ["is the end of a period that has just begun", 1000, 100, 1001, 1100],
    ["is the end of a period that is nearly over", 1000, 100, 1099, 1100],
    ["is one period later on a multiple of the period", 1000, 100, 1100, 1200],
    ["skips the times that were missed", 1000, 100, 9_999_950, 10_000_000],
    ["is Infinity after the first time if the period is infinite", 1000, Infinity, 2000, Infinity]
  ]
  it.each(cases)(
    "%s",
    (_, atMs, everyMs, nowMs, expected) => assert.strictEqual(nextFiringMs(atMs, everyMs, nowMs), expected)
  )

  const millis = int(0, 2 ** 41)
  it.prop(
    "is the first time after now that is a whole number of periods after the start",
    [millis, int(1, 1e9), millis],
    ([atMs, everyMs, nowMs]) => {
      const next = nextFiringMs(atMs, everyMs, nowMs)
      assert.isTrue(next > nowMs)
      assert.isTrue(next >= atMs)
      assert.isTrue(next === atMs || next <= nowMs + everyMs)
      assert.strictEqual((next - atMs) % everyMs, 0)
    }
  )

  it.prop(
    "leaves no gap when it is called repeatedly",
    [millis, int(1, 1e6), int(0, 1e7)],
    ([atMs, everyMs, late]) => {
      const first = nextFiringMs(atMs, everyMs, atMs + late)
      assert.strictEqual(nextFiringMs(atMs, everyMs, first - 1), first)
      assert.strictEqual(nextFiringMs(first, everyMs, first), first + everyMs)
      assert.strictEqual(nextFiringMs(atMs, everyMs, first), first + everyMs)
    }
  )
})
