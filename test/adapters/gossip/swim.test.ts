// Membership without sockets or timers: real `Swim` instances over a table of links, in virtual time.
import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { isGone, type MemberRecord, overrides, type Status, type Update } from "../../../src/protocol/rules/members.ts"
import { Swim, type SwimConfig, type SwimMessage, type SwimOutput } from "../../../adapters/gossip/swim/swim.ts"
import { decodeSwim, encodeSwim } from "../../../adapters/gossip/frames.ts"
import { int } from "../../protocol/support.ts"
import { variants } from "../../support/variants.ts"

const config: SwimConfig = {
  probeIntervalMs: 500,
  probeTimeoutMs: 300,
  indirectProbes: 3,
  suspicionMaxMs: 2000,
  suspicionMinMs: 1000,
  retransmit: 4,
  forgetAfterMs: 3_600_000
}

const TICK_MS = config.probeTimeoutMs / 2
const STEP_MS = 10

const update = (id: string, change: Partial<Update> = {}): Update => ({
  id,
  boot: 1,
  incarnation: 0,
  status: "alive",
  address: `${id}:1`,
  synced: true,
  labels: {},
  ...change
})

const make = (id: string, change: Partial<Update> = {}, seed = 1): Swim =>
  new Swim(update(id, change), config, seededRandom(seed))

const deathsIn = (outputs: ReadonlyArray<SwimOutput>): number =>
  outputs.filter(({ _tag }) => _tag === "DeclaredDead").length

const gossip = (...updates: ReadonlyArray<Update>): SwimMessage => ({ _tag: "Gossip", updates })

const statuses: ReadonlyArray<Status> = ["alive", "leaving", "suspect", "dead", "left"]

interface Change {
  readonly at: number
  readonly seenBy: string
  readonly id: string
  readonly boot: number
  readonly status: Status
}

/** Treatment of messages to an address: delivered, lost, or refused. */
type Link = "open" | "silent" | "refused"

class Cluster {
  now = 0
  readonly swims = new Map<string, Swim>()
  /** Frozen nodes: their timers and messages wait. */
  readonly frozen = new Set<string>()
  readonly changes: Array<Change> = []
  /** Ids of the nodes that have learnt of their own death, once for each death. */
  readonly declaredDead: Array<string> = []
  readonly sent: Array<readonly [at: number, from: string, to: string, message: SwimMessage]> = []
  link: (from: string, to: string) => Link = () => "open"
  /** Selects the messages that are lost. `strips`: updates on pings and acks are lost, too. */
  loses: (message: SwimMessage) => boolean = () => false
  strips = false
  readonly #connected = new Set<string>()
  readonly #nextTick = new Map<string, number>()
  #flights: Array<{ readonly at: number; readonly to: string; readonly run: () => void }> = []
  readonly #random: () => number

  constructor(seed: number, ...ids: ReadonlyArray<string>) {
    this.#random = seededRandom(seed)
    for (const id of ids) this.add(id)
  }

  add(id: string, boot = 1): Swim {
    const swim = new Swim(update(id, { boot }), config, seededRandom(Math.floor(this.#random() * 0x7fffffff)))
    this.swims.set(id, swim)
    this.#nextTick.set(id, this.now + Math.floor(this.#random() * TICK_MS))
    return swim
  }

  /** Ends the process: its connections close, and its port refuses new ones. */
  crash(id: string, announced = true): void {
    this.swims.delete(id)
    for (const pair of [...this.#connected]) {
      const [from, to] = pair.split(" ") as [string, string]
      if (from !== id && to !== id) continue
      this.#connected.delete(pair)
      const other = from === id ? to : from
      if (announced) this.#later(other, () => this.perform(other, this.swims.get(other)?.linkDown(id, this.now) ?? []))
    }
  }

  connect(from: string, to: string): void {
    const pair = [from, to].sort().join(" ")
    const both = this.swims.has(from) && this.swims.has(to)
    if (!both || this.#connected.has(pair) || this.link(from, to) !== "open" || this.link(to, from) !== "open") return
    this.#connected.add(pair)
    for (const [one, other] of [[from, to], [to, from]] as const) {
      this.perform(one, this.swims.get(one)?.linkUp(other) ?? [])
    }
  }

  /** Dials all known members without a connection, as nodes do periodically. */
  redial(): void {
    this.#connected.clear()
    for (const from of this.swims.keys()) for (const to of this.swims.keys()) if (from < to) this.connect(from, to)
  }

  join(): void {
    const [seed] = this.swims.keys()
    for (const id of this.swims.keys()) if (id !== seed) this.connect(id, seed!)
  }

  perform(id: string, outputs: ReadonlyArray<SwimOutput>): void {
    for (const output of outputs) {
      if (output._tag === "Changed") {
        const { boot, id: of, status } = output.member
        this.changes.push({ at: this.now, seenBy: id, id: of, boot, status })
      } else if (output._tag === "Send") this.#send(id, output.to, decodeSwim(encodeSwim(output.message)))
      else if (output._tag === "DeclaredDead") this.declaredDead.push(id)
    }
  }

  #send(from: string, to: string, said: SwimMessage): void {
    this.sent.push([this.now, from, to, said])
    if (this.loses(said)) return
    const message = this.strips && "updates" in said ? { ...said, updates: [] } : said
    const link = this.swims.has(to) ? this.link(from, to) : "refused"
    if (link === "refused") {
      this.#later(from, () => this.perform(from, this.swims.get(from)?.dialFailed(to, true, this.now) ?? []))
    } else if (link === "open") {
      this.#later(to, () => {
        this.connect(from, to)
        this.perform(to, this.swims.get(to)?.receive(from, message, this.now) ?? [])
      })
    }
  }

  #later(to: string, run: () => void): void {
    this.#flights.push({ at: this.now + STEP_MS + Math.floor(this.#random() * 2) * STEP_MS, to, run })
  }

  run(ms: number, each: () => void = () => {}): void {
    for (const end = this.now + ms; this.now < end;) {
      this.now += STEP_MS
      for (const [id, swim] of this.swims) {
        if (this.frozen.has(id) || this.now < this.#nextTick.get(id)!) continue
        this.#nextTick.set(id, this.now + TICK_MS)
        this.perform(id, swim.tick(this.now))
      }
      const due = this.#flights.filter((flight) => flight.at <= this.now && !this.frozen.has(flight.to))
      this.#flights = this.#flights.filter((flight) => !due.includes(flight))
      for (const { run } of due) run()
      each()
    }
  }

  /** Runs until it holds; the time that took. */
  until(what: string, holds: () => boolean, withinMs: number): number {
    const start = this.now
    while (!holds()) {
      assert.isAtMost(this.now - start, withinMs, `${what}: ${JSON.stringify(this.view())}`)
      this.run(STEP_MS)
    }
    return this.now - start
  }

  status(seenBy: string, of: string): Status | undefined {
    return this.swims.get(seenBy)?.members.get(of)?.status
  }

  everyoneSees(of: string, status: Status): boolean {
    return [...this.swims.keys()].every((id) => id === of || this.status(id, of) === status)
  }

  allAlive(): boolean {
    return [...this.swims.keys()].every((id) => [...this.swims.keys()].every((of) => this.status(id, of) === "alive"))
  }

  view(): unknown {
    return [...this.swims].map((
      [id, swim]
    ) => [id, [...swim.members.values()].map(({ id, status }) => `${id} ${status}`)])
  }

  ever(status: Status, of: string, since = 0): ReadonlyArray<Change> {
    return this.changes.filter((change) => change.at >= since && change.id === of && change.status === status)
  }
}

const formed = (seed: number, ...ids: ReadonlyArray<string>): Cluster => {
  const cluster = new Cluster(seed, ...ids)
  cluster.join()
  cluster.until("everyone sees everyone", () => cluster.allAlive(), 5000)
  return cluster
}

const three = ["a", "b", "c"] as const
const five = ["a", "b", "c", "d", "e"] as const
const seeds = variants([1, 2, 3, 4, 5])

describe("the order of updates about a member", () => {
  it("[P76] at equal incarnations is alive < leaving < suspect < dead < left", () => {
    for (const [i, before] of statuses.entries()) {
      for (const [j, after] of statuses.entries()) {
        assert.strictEqual(overrides(update("x", { status: after }), update("x", { status: before })), j > i)
      }
    }
  })

  it("[P76] puts a higher incarnation first, whatever the status", () => {
    for (const before of statuses) {
      for (const after of statuses) {
        assert.isTrue(
          overrides(update("x", { status: after, incarnation: 3 }), update("x", { status: before, incarnation: 2 }))
        )
        assert.isFalse(
          overrides(update("x", { status: after, incarnation: 1 }), update("x", { status: before, incarnation: 2 }))
        )
      }
    }
  })

  it("[H8] [H9] puts a later boot first, whatever the status and incarnation", () => {
    for (const before of statuses) {
      for (const after of statuses) {
        assert.isTrue(
          overrides(update("x", { status: after, boot: 2 }), update("x", { status: before, incarnation: 9 }))
        )
        assert.isFalse(
          overrides(update("x", { status: after, incarnation: 9 }), update("x", { status: before, boot: 2 }))
        )
      }
    }
  })
})

describe("when a cluster forms", () => {
  it("a single node sees itself and sends nothing", () => {
    const cluster = new Cluster(1, "a")
    cluster.run(10_000)
    assert.deepStrictEqual(cluster.sent, [])
    assert.isTrue(cluster.allAlive())
  })

  it.each(seeds.flatMap((seed) => [[seed, three], [seed, five]] as const))(
    "seed %i: %j with one common address see all others alive, and suspect nobody",
    (seed, ids) => {
      const cluster = new Cluster(seed, ...ids)
      cluster.join()
      cluster.until("everyone sees everyone", () => cluster.allAlive(), 4 * config.probeIntervalMs)
      cluster.run(30_000)
      assert.isTrue(cluster.allAlive())
      assert.deepStrictEqual(cluster.changes.filter(({ status }) => status !== "alive"), [])
    }
  )

  it("two nodes that connect exchange their complete member data once", () => {
    const a = make("a", { labels: { zone: "eu" }, address: "10.0.0.1:4100", synced: false, boot: 7 })
    const b = make("b")
    const [state] = a.linkUp("b")
    assert.isTrue(state?._tag === "Send" && state.message._tag === "State" && !state.message.answer)
    const answers = b.receive("a", (state as SwimOutput & { _tag: "Send" }).message, 0)
    const { hash: _, ...known } = b.members.get("a")!
    assert.deepStrictEqual(known, {
      ...update("a"),
      labels: { zone: "eu" },
      address: "10.0.0.1:4100",
      synced: false,
      boot: 7
    })
    const answer = answers.find((output) => output._tag === "Send")
    assert.isTrue(answer?.message._tag === "State" && answer.message.answer, "answered, and that is not answered again")
    assert.deepStrictEqual(a.receive("b", answer!.message, 0).filter(({ _tag }) => _tag === "Send"), [])
    assert.deepStrictEqual(a.roster.present().map(({ id }) => id), ["a", "b"])
  })

  it("a node sends changes of its own data to all others", () => {
    const cluster = formed(1, ...three)
    cluster.perform("b", cluster.swims.get("b")!.announce({ synced: false }))
    cluster.run(100)
    for (const id of three) assert.isFalse(cluster.swims.get(id)!.members.get("b")!.synced)
  })
})

describe("a silent node", () => {
  it.each(seeds.flatMap((seed) => [[seed, three], [seed, five]] as const))(
    "seed %i: %j, is suspect and then dead for all, but not before the minimum time",
    (seed, ids) => {
      const cluster = formed(seed, ...ids)
      cluster.run(2000 + 70 * seed)
      const silent = ids[1]
      const since = cluster.now
      cluster.link = (from, to) => from === silent || to === silent ? "silent" : "open"
      const others = ids.filter((id) => id !== silent)
      const dead = (): boolean => others.every((id) => cluster.status(id, silent) === "dead")
      cluster.until("dead everywhere", dead, config.suspicionMaxMs + 6 * config.probeIntervalMs)
      for (const id of others) {
        const mine = cluster.changes.filter((change) =>
          change.seenBy === id && change.id === silent && change.at >= since
        )
        assert.deepStrictEqual(mine.map(({ status }) => status), ["suspect", "dead"])
      }
      const suspected = cluster.ever("suspect", silent, since)[0]!.at
      const died = cluster.ever("dead", silent, since)[0]!.at
      assert.isAtLeast(died - suspected, config.suspicionMinMs)
      for (const id of others) for (const other of others) assert.strictEqual(cluster.status(id, other), "alive")
      // the silent one takes it the other way round, and is no longer spoken to
      cluster.run(config.probeIntervalMs)
      const before = cluster.sent.length
      cluster.run(5000)
      const toDead = cluster.sent.slice(before).filter(([, from, to]) => from !== silent && to === silent)
      assert.deepStrictEqual(toDead, [])
    }
  )

  it("[P83] is dead sooner if more members confirm it", () => {
    const deathAfter = (confirmations: number): number => {
      const a = deaf()
      a.receive("b", {
        _tag: "State",
        updates: ["x", "b", "c", "d", "e"].map((id) => update(id)),
        answer: true,
        digest: 0
      }, 0)
      a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
      for (const id of ["c", "d", "e"].slice(0, confirmations)) {
        a.receive(id, { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
      }
      return alone(a, 10_000, (now) => isGone(a.members.get("x")!.status) ? now : undefined) ?? Infinity
    }
    const after = [0, 1, 2, 3].map(deathAfter)
    assert.strictEqual(after[0], Infinity, "[H19] the word of one is no proof")
    assert.isBelow(after[1]!, config.suspicionMaxMs)
    assert.isTrue(after[2]! < after[1]! && after[3]! <= after[2]!, `${after}`)
    assert.isAtLeast(after[3]!, config.suspicionMinMs)
  })

  it("[H19] stays suspect if only one observer reports it, however often", () => {
    const a = deaf()
    a.receive("b", { _tag: "State", updates: ["x", "b", "c", "d"].map((id) => update(id)), answer: true, digest: 0 }, 0)
    for (let i = 0; i < 5; i++) a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
    const died = alone(a, 60_000, (now) => isGone(a.members.get("x")!.status) ? now : undefined)
    assert.isUndefined(died)
    assert.strictEqual(a.members.get("x")!.status, "suspect")
  })

  it("[H19] is declared dead after one observer's report and this node's own failed probe", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: ["x", "b", "c", "d"].map((id) => update(id)), answer: true, digest: 0 }, 0)
    a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
    const died = alone(a, 60_000, (now) => isGone(a.members.get("x")!.status) ? now : undefined)
    assert.isAtLeast(died!, config.suspicionMinMs)
    // the node needs a probe of its own: one per period, for four members
    assert.isAtMost(died!, config.suspicionMaxMs + 5 * config.probeIntervalMs)
  })
})

/** A node that never probes: it only knows what others report. */
const deaf = (): Swim => new Swim(update("a"), { ...config, probeIntervalMs: 1e9 }, seededRandom(1))

/** Runs a node whose pings to all members but "x" are answered, while indirect probes of "x" are not. */
const alone = <A>(swim: Swim, ms: number, look: (now: number) => A | undefined): A | undefined => {
  for (let now = 0; now <= ms; now += TICK_MS) {
    const answer = (outputs: ReadonlyArray<SwimOutput>): void => {
      for (const output of outputs) {
        if (output._tag !== "Send" || output.to === "x" || output.message._tag !== "Ping") continue
        answer(swim.receive(output.to, { _tag: "Ack", seq: output.message.seq, updates: [], digest: swim.digest }, now))
      }
    }
    answer(swim.tick(now))
    const found = look(now)
    if (found !== undefined) return found
  }
  return undefined
}

describe("a second node's confirmation of a death", () => {
  it("[H19] is required if a third node exists, so a silent member stays suspect without it", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: [update("x"), update("b")], answer: true, digest: 0 }, 0)
    alone(a, 60_000, () => {
      assert.notStrictEqual(a.members.get("x")!.status, "dead")
      return undefined
    })
    assert.strictEqual(a.members.get("x")!.status, "suspect")
    assert.strictEqual(a.members.get("b")!.status, "alive")
  })

  it("[H19] isn't required if no third node exists", () => {
    const a = make("a")
    a.receive("x", { _tag: "State", updates: [update("x")], answer: true, digest: 0 }, 0)
    const died = alone(a, 60_000, (now) => a.members.get("x")!.status === "dead" ? now : undefined)
    assert.isAtMost(died!, config.suspicionMaxMs + 4 * config.probeIntervalMs)
  })

  /** Acks all pings among these outputs, as the members would; `but` never does. */
  const answerPings = (swim: Swim, outputs: ReadonlyArray<SwimOutput>, now: number, but?: string): void => {
    for (const output of outputs) {
      if (output._tag !== "Send" || output.message._tag !== "Ping" || output.to === but) continue
      answerPings(
        swim,
        swim.receive(output.to, { _tag: "Ack", seq: output.message.seq, updates: [], digest: swim.digest }, now),
        now,
        but
      )
    }
  }

  it("[H19] is still missing after one node's suspicion if the member still answers this node's pings", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: [update("b"), update("x")], answer: true, digest: 0 }, 0)
    a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
    for (let now = 0; now < 60_000; now += TICK_MS) {
      answerPings(a, a.tick(now), now)
      assert.notStrictEqual(a.members.get("x")!.status, "dead", `${now}`)
    }
  })

  it("[H19] is required again if the suspected member has answered since this node's own failed probe", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: [update("b"), update("x")], answer: true, digest: 0 }, 0)
    let now = 0
    for (; a.members.get("x")!.status !== "suspect"; now += TICK_MS) answerPings(a, a.tick(now), now, "x")
    assert.isBelow(now, 4 * config.probeIntervalMs)
    const suspected = now
    // x answers this node, without knowing that it is suspected. Then b reports that x doesn't answer b, while x still
    // answers a.
    for (; now < suspected + 5000; now += TICK_MS) answerPings(a, a.tick(now), now)
    a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, now)
    for (; now < 60_000; now += TICK_MS) {
      answerPings(a, a.tick(now), now)
      assert.strictEqual(a.members.get("x")!.status, "suspect", `${now}`)
    }
    // once x doesn't answer a either, there are two observers again
    const silent = now
    for (; now < silent + 20_000; now += TICK_MS) answerPings(a, a.tick(now), now, "x")
    assert.strictEqual(a.members.get("x")!.status, "dead")
  })

  it("[H19] doesn't count if its report is about a refuted suspicion, another boot, or no suspicion at all", () => {
    const diesAt = (...late: ReadonlyArray<Partial<Update>>): number => {
      const a = deaf()
      const members = [update("b"), update("c"), update("d"), update("x", { boot: 2, incarnation: 5 })]
      a.receive("b", { _tag: "State", updates: members, answer: true, digest: 0 }, 0)
      for (const from of ["b", "d"]) {
        const suspect = update("x", { status: "suspect", boot: 2, incarnation: 5 })
        a.receive(from, { _tag: "Gossip", updates: [suspect] }, 0)
      }
      for (const change of late) a.receive("c", { _tag: "Gossip", updates: [update("x", { boot: 2, ...change })] }, 0)
      return alone(a, 20_000, (now) => a.members.get("x")!.status === "dead" ? now : undefined) ?? Infinity
    }
    const alonePair = diesAt()
    assert.isBelow(alonePair, config.suspicionMaxMs)
    assert.strictEqual(diesAt({ status: "suspect", incarnation: 4 }), alonePair, "refuted since")
    assert.strictEqual(diesAt({ status: "suspect", incarnation: 5, boot: 1 }), alonePair, "an earlier boot")
    assert.strictEqual(diesAt({ status: "alive", incarnation: 5 }), alonePair, "no suspicion")
    assert.isBelow(diesAt({ status: "suspect", incarnation: 5 }), alonePair, "the one that stands")
  })

  const cuts: ReadonlyArray<readonly [string, (from: string, to: string) => Link]> = [
    ["all frames from a to b are lost", (from, to) => from === "a" && to === "b" ? "silent" : "open"],
    ["all frames from b to a are lost", (from, to) => from === "b" && to === "a" ? "silent" : "open"],
    ["all frames between a and b are lost", (from, to) => from + to === "ab" || from + to === "ba" ? "silent" : "open"],
    ["b refuses a's connections", (from, to) => from === "a" && to === "b" ? "refused" : "open"],
    ["both refuse the other's connections", (from, to) => from + to === "ab" || from + to === "ba" ? "refused" : "open"]
  ]
  it.each(
    cuts.flatMap(([what, link]) =>
      seeds.flatMap((seed) => [[what, seed, three, link], [what, seed, five, link]] as const)
    )
  )(
    "[D23] [H19] %s (seed %i, %j): no node is declared dead while another can reach it",
    (_, seed, ids, link) => {
      const cluster = formed(seed, ...ids)
      cluster.link = link
      cluster.run(60_000)
      assert.deepStrictEqual(cluster.changes.filter(({ status }) => isGone(status)), [])
      assert.isTrue(cluster.allAlive() || cluster.changes.some(({ status }) => status === "suspect"))
      assert.deepStrictEqual(cluster.declaredDead, [])
    }
  )
})

describe("a crashed node whose port refuses connections", () => {
  it.each(seeds.flatMap((seed) => [[seed, three], [seed, five]] as const))(
    "[D24] seed %i, %j: is dead for all immediately, after a second observer has confirmed it",
    (seed, ids) => {
      const cluster = formed(seed, ...ids)
      cluster.run(1000 + 130 * seed)
      cluster.crash("b")
      const took = cluster.until("dead everywhere", () => cluster.everyoneSees("b", "dead"), 300)
      assert.isAtMost(took, 200)
    }
  )

  it.each(seeds)("seed %i: is found by the next probes if no connection was open", (seed) => {
    const cluster = formed(seed, ...three)
    cluster.crash("b", false)
    // a ping that was in flight gets no response instead of a refusal, so the detection needs another one
    cluster.until("dead everywhere", () => cluster.everyoneSees("b", "dead"), config.suspicionMaxMs)
  })

  it.each(seeds)("seed %i: is declared dead immediately, without a second observer, in a cluster of two", (seed) => {
    const cluster = formed(seed, "a", "b")
    cluster.run(1000)
    cluster.crash("b")
    const took = cluster.until("dead", () => cluster.status("a", "b") === "dead", 300)
    assert.isAtMost(took, 100)
  })

  it.each(seeds)("seed %i: is declared dead together with a second one, of five nodes", (seed) => {
    const cluster = formed(seed, ...five)
    cluster.crash("b")
    cluster.crash("d")
    const gone = (): boolean => cluster.everyoneSees("b", "dead") && cluster.everyoneSees("d", "dead")
    cluster.until("both dead everywhere", gone, config.suspicionMaxMs + 6 * config.probeIntervalMs)
    for (const other of ["a", "c", "e"]) assert.isTrue(cluster.everyoneSees(other, "alive"))
  })

  it.each(seeds)(
    "[H8] [H9] seed %i: is alive immediately with its next boot, and the death of the earlier one doesn't affect that",
    (seed) => {
      const cluster = formed(seed, ...three)
      cluster.run(2000)
      cluster.crash("b")
      cluster.until("dead everywhere", () => cluster.everyoneSees("b", "dead"), 300)
      cluster.add("b", 2)
      cluster.connect("b", "c")
      cluster.until("alive everywhere", () => cluster.allAlive(), 4 * config.probeIntervalMs)
      for (const id of three) assert.strictEqual(cluster.swims.get(id)!.members.get("b")!.boot, 2)
      const since = cluster.now
      cluster.run(20_000)
      assert.deepStrictEqual(cluster.changes.filter(({ at, status }) => at > since && status !== "alive"), [])
      assert.notInclude(cluster.declaredDead, "b")
      assert.strictEqual(cluster.swims.get("b")!.self.incarnation, 0)
    }
  )
})

describe("a node that was wrongly suspected or declared dead", () => {
  it.each(seeds)("seed %i: refutes a suspicion in time, with a higher incarnation", (seed) => {
    const cluster = formed(seed, ...three)
    cluster.link = (from, to) => from === "b" || to === "b" ? "silent" : "open"
    const suspected = (): boolean => cluster.status("a", "b") === "suspect" && cluster.status("c", "b") === "suspect"
    cluster.until("suspected", suspected, 6 * config.probeIntervalMs)
    cluster.link = () => "open"
    cluster.until("alive everywhere", () => cluster.allAlive(), config.suspicionMaxMs)
    cluster.run(20_000)
    assert.isTrue(cluster.allAlive())
    assert.deepStrictEqual(cluster.ever("dead", "b"), [])
    assert.isAtLeast(cluster.swims.get("b")!.self.incarnation, 1)
    assert.notInclude(cluster.declaredDead, "b")
  })

  it.each(seeds)(
    "[H9] seed %i: refutes its death as soon as it has contact, and knows that it was declared dead",
    (seed) => {
      const cluster = formed(seed, ...five)
      cluster.link = (from, to) => from === "b" || to === "b" ? "silent" : "open"
      cluster.until("dead", () => ["a", "c", "d", "e"].every((id) => cluster.status(id, "b") === "dead"), 6000)
      cluster.link = () => "open"
      cluster.redial()
      cluster.until("alive everywhere", () => cluster.allAlive(), 1000)
      assert.deepStrictEqual(cluster.declaredDead.filter((id) => id === "b"), ["b"])
      assert.isAtLeast(cluster.swims.get("b")!.self.incarnation, 1)
      // probes of before may still end badly
      cluster.run(3000)
      const since = cluster.now
      cluster.run(20_000)
      assert.deepStrictEqual(cluster.changes.filter(({ at, status }) => at > since && status !== "alive"), [])
      assert.isTrue(cluster.allAlive())
    }
  )

  it.each(seeds)(
    "[H9] seed %i: is alive for all again after a partition in which both sides had declared the other dead",
    (seed) => {
      const cluster = formed(seed, ...five)
      const side = (id: string): boolean => id < "c"
      cluster.link = (from, to) => side(from) === side(to) ? "open" : "silent"
      cluster.run(20_000)
      for (const id of five) {
        for (const other of five) {
          assert.strictEqual(cluster.status(id, other), side(id) === side(other) ? "alive" : "dead")
        }
      }
      cluster.link = () => "open"
      cluster.redial()
      cluster.until("alive everywhere", () => cluster.allAlive(), 1000)
      assert.sameMembers(cluster.declaredDead, [...cluster.swims.keys()])
    }
  )

  it.each(seeds)("seed %i: is alive for all again once no more frames are lost, whatever was lost before", (seed) => {
    const cluster = formed(seed, ...five)
    const random = seededRandom(seed)
    cluster.link = () => random() < 0.3 ? "silent" : "open"
    cluster.run(30_000)
    cluster.link = () => "open"
    cluster.redial()
    cluster.until("alive everywhere", () => cluster.allAlive(), 10_000)
  })

  const told: ReadonlyArray<readonly [string, Partial<Update>, incarnation: number, deaths: number]> = [
    ["dead at its incarnation", { status: "dead", incarnation: 3 }, 4, 1],
    ["dead at a higher incarnation", { status: "dead", incarnation: 7 }, 8, 1],
    ["dead at a lower incarnation, refuted already", { status: "dead", incarnation: 2 }, 3, 1],
    ["left, which it never said", { status: "left", incarnation: 3 }, 4, 1],
    ["suspect at its incarnation", { status: "suspect", incarnation: 3 }, 4, 0],
    ["suspect at a lower incarnation", { status: "suspect", incarnation: 2 }, 3, 0],
    ["alive, which is true", { status: "alive", incarnation: 3 }, 3, 0],
    ["dead as an earlier boot", { status: "dead", incarnation: 9, boot: 4 }, 3, 0],
    ["dead as a later boot", { status: "dead", incarnation: 9, boot: 6 }, 3, 0]
  ]
  it.each(told)(
    "[P77] that receives an update that says %s: stays alive, and refutes if needed",
    (_, change, incarnation, deaths) => {
      for (const tag of ["Gossip", "Ping", "Ack", "State"] as const) {
        const a = make("a", { boot: 5, incarnation: 3 })
        a.receive("b", { _tag: "State", updates: [update("b")], answer: true, digest: 0 }, 0)
        const updates = [update("a", { boot: 5, ...change })]
        const message: SwimMessage = tag === "Gossip"
          ? { _tag: tag, updates }
          : tag === "State"
          ? { _tag: tag, updates, answer: true, digest: 0 }
          : tag === "Ack"
          ? { _tag: tag, seq: 99, updates, digest: a.digest }
          : { _tag: tag, seq: 99, updates }
        const outputs = a.receive("b", message, 0)
        assert.deepStrictEqual([a.self.status, a.self.boot, a.self.incarnation], ["alive", 5, incarnation])
        assert.strictEqual(deathsIn(outputs), deaths)
        const loud = outputs.some((output) =>
          output._tag === "Send" && output.to === "b" && output.message._tag === "Gossip"
        )
        assert.strictEqual(loud, incarnation > 3, "says so to everyone, at once")
      }
    }
  )

  it("counts each death once, however many nodes report it", () => {
    const a = make("a")
    const outputs = ["b", "c", "d"].flatMap((from) => a.receive(from, gossip(update("a", { status: "dead" })), 0))
    assert.strictEqual(deathsIn(outputs), 1)
    assert.strictEqual(deathsIn(a.receive("b", gossip(update("a", { status: "dead", incarnation: 1 })), 0)), 1)
    assert.strictEqual(a.self.incarnation, 2)
  })

  it("[R14] counts a reported death also after it has refuted the suspicion, since others may have believed it", () => {
    const b = make("b")
    const told = (from: string, change: Partial<Update>): Array<SwimOutput> =>
      b.receive(from, gossip(update("b", change)), 0)
    assert.strictEqual(deathsIn(told("a", { status: "suspect" })), 0)
    assert.deepStrictEqual(told("a", { status: "dead" }), [{ _tag: "DeclaredDead" }], "no second refutation")
    assert.strictEqual(b.self.incarnation, 1)
    const ping = b.receive("c", { _tag: "Ping", seq: 1, updates: [update("b", { status: "dead" })] }, 0)
    assert.strictEqual(deathsIn(ping), 0, "the same death")
    assert.strictEqual(deathsIn(told("c", { status: "dead", boot: 0, incarnation: 7 })), 0, "another run's")
    assert.strictEqual(deathsIn(told("c", { status: "dead", incarnation: 1 })), 1, "another death")
    assert.strictEqual(b.self.incarnation, 2)
    assert.strictEqual(deathsIn(told("c", { status: "dead" })), 0, "an older one, late")
  })

  it("stays leaving when it refutes", () => {
    const a = make("a")
    a.announce({ status: "leaving" })
    a.receive("b", { _tag: "Gossip", updates: [update("a", { status: "suspect", incarnation: 1 })] }, 0)
    assert.strictEqual(a.self.status, "leaving")
    assert.strictEqual(a.self.incarnation, 2)
  })
})

describe("a node that leaves", () => {
  it.each(seeds)("seed %i: is leaving and then left for all, and old updates don't change that", (seed) => {
    const cluster = formed(seed, ...five)
    const old = cluster.swims.get("a")!.linkUp("c").find((output) => output._tag === "Send")!.message
    const b = cluster.swims.get("b")!
    cluster.perform("b", b.announce({ status: "leaving" }))
    cluster.until("leaving everywhere", () => cluster.everyoneSees("b", "leaving"), 100)
    cluster.run(5000)
    assert.isTrue(cluster.everyoneSees("b", "leaving"), "while it is there it isn't suspected")
    cluster.perform("b", b.announce({ status: "left" }))
    cluster.until("left everywhere", () => cluster.everyoneSees("b", "left"), 100)
    cluster.crash("b")
    const mark = cluster.changes.length
    for (const id of ["a", "c", "d", "e"]) {
      for (const status of statuses) {
        for (const incarnation of [0, 1]) {
          const updates = [update("b", { status, incarnation })]
          cluster.perform(id, cluster.swims.get(id)!.receive("e", { _tag: "Gossip", updates }, cluster.now))
        }
      }
      cluster.perform(id, cluster.swims.get(id)!.receive("a", old, cluster.now))
    }
    cluster.redial()
    cluster.run(20_000)
    assert.deepStrictEqual(cluster.changes.slice(mark).filter(({ id }) => id === "b"), [])
    assert.isTrue(cluster.everyoneSees("b", "left"))
  })

  it("sends no more updates about itself", () => {
    const a = make("a")
    a.announce({ status: "left" })
    const outputs = a.receive("b", { _tag: "Gossip", updates: [update("a", { status: "dead", incarnation: 5 })] }, 0)
    assert.deepStrictEqual(outputs, [])
    assert.strictEqual(a.self.status, "left")
  })

  it("is no longer present, and isn't declared dead", () => {
    const a = make("a")
    a.receive(
      "b",
      { _tag: "State", updates: [update("b"), update("c", { status: "left" })], answer: true, digest: 0 },
      0
    )
    assert.deepStrictEqual(a.roster.present().map(({ id }) => id), ["a", "b"])
    assert.deepStrictEqual(a.dialFailed("c", true, 0), [])
    assert.deepStrictEqual(a.linkDown("c", 0), [])
    assert.strictEqual(a.members.get("c")!.status, "left")
  })
})

describe("a node that was suspended", () => {
  const suspicions = (cluster: Cluster, by: string, since: number): ReadonlyArray<Change> =>
    cluster.changes.filter(({ at, id, seenBy, status }) =>
      at >= since && seenBy === by && id !== by && (status === "suspect" || status === "dead")
    )

  it.prop(
    "[D22] [P83] suspects nobody if all nodes were suspended together, whenever and for however long",
    [int(0, 150), int(50, 3000), int(1, 9999)],
    ([
      start,
      steps,
      seed
    ]) => {
      const cluster = formed(seed, ...three)
      cluster.run(3000 + start * STEP_MS)
      // the others are held up as well, as on a machine that sleeps; otherwise they would rightly suspect this node
      for (const id of three) cluster.frozen.add(id)
      cluster.run(steps * STEP_MS)
      const since = cluster.now
      // all that has come meanwhile waits behind the first tick
      cluster.frozen.clear()
      cluster.run(5000)
      for (const id of three) assert.deepStrictEqual(suspicions(cluster, id, since), [])
    },
    { arbitrary: { runs: 40 } }
  )

  it.each(seeds)("seed %i: while the others kept running, suspects nobody, and is accepted again", (seed) => {
    const cluster = formed(seed, ...five)
    cluster.run(1000 + 110 * seed)
    cluster.frozen.add("b")
    cluster.run(30_000)
    assert.deepStrictEqual(["a", "c", "d", "e"].map((id) => cluster.status(id, "b")), ["dead", "dead", "dead", "dead"])
    const since = cluster.now
    cluster.frozen.delete("b")
    cluster.run(5000)
    assert.deepStrictEqual(suspicions(cluster, "b", since), [])
    assert.isTrue(cluster.allAlive())
    assert.isAtLeast(cluster.swims.get("b")!.self.incarnation, 1)
  })

  it("extends its current probe and suspicion by the same time as it was suspended", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: [update("b"), update("c"), update("x")], answer: true, digest: 0 }, 0)
    a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
    a.tick(0)
    const late = a.tick(60_000)
    assert.deepStrictEqual(late.filter(({ _tag }) => _tag === "Changed"), [])
    assert.strictEqual(a.members.get("x")!.status, "suspect")
    for (let now = 60_000 + TICK_MS; now <= 60_000 + config.suspicionMaxMs + 2 * TICK_MS; now += TICK_MS) a.tick(now)
    assert.strictEqual(a.members.get("x")!.status, "dead")
  })
})

describe("a node whose tick is late", () => {
  /**
   * Ticks in time until `last`, then late. Returns the messages of the late tick, when a response is already waiting
   * behind it.
   */
  const heldUp = (last: number, late: number): { readonly a: Swim; readonly out: ReadonlyArray<SwimOutput> } => {
    const a = make("a")
    a.receive("x", { _tag: "State", updates: [update("x")], answer: true, digest: 0 }, 0)
    const pings = a.tick(0).filter((output) => output._tag === "Send" && output.message._tag === "Ping")
    assert.deepStrictEqual(pings.map((output) => output._tag === "Send" && output.to), ["x"])
    for (let now = TICK_MS; now <= last; now += TICK_MS) a.tick(now)
    return { a, out: a.tick(late) }
  }

  // a probe times out after 600 ms: the ack arrived at 460, and waits
  it.each([450 + config.probeTimeoutMs + 1, 1000, 10_000])(
    "extends its deadlines by the whole delay: a tick at %i instead of 600 makes nobody suspect",
    (late) => {
      const { a, out } = heldUp(450, late)
      assert.deepStrictEqual(out.filter(({ _tag }) => _tag === "Changed"), [])
      for (let seq = 1; seq < 10; seq++) a.receive("x", { _tag: "Ack", seq, updates: [], digest: a.digest }, late)
      a.tick(late + TICK_MS)
      assert.strictEqual(a.members.get("x")!.status, "alive")
      // the deadline has moved, and not for ever
      for (let now = late + TICK_MS; now < late + 3000; now += TICK_MS) a.tick(now)
      assert.notStrictEqual(a.members.get("x")!.status, "alive")
    }
  )

  it("extends a probe's deadline by exactly the delay", () => {
    const { a } = heldUp(450, 10_000)
    // 150 ms were left at 450
    assert.strictEqual(a.members.get("x")!.status, "alive")
    a.tick(10_000 + TICK_MS - 1)
    assert.strictEqual(a.members.get("x")!.status, "alive")
    a.tick(10_000 + TICK_MS)
    assert.strictEqual(a.members.get("x")!.status, "suspect")
  })

  it("doesn't extend its deadlines if the tick is only a little late", () => {
    const { a } = heldUp(450, 450 + config.probeTimeoutMs)
    assert.strictEqual(a.members.get("x")!.status, "suspect")
  })
})

describe("the nodes of a SWIM cluster", () => {
  it.each(seeds)(
    "[P78] seed %i: exchange one probe and one response per node and period if nothing changes",
    (seed) => {
      const cluster = formed(seed, ...five)
      cluster.run(30_000)
      const before = cluster.sent.length
      const since = cluster.now
      cluster.run(10_000)
      const sent = cluster.sent.slice(before).map(([, , , message]) => message)
      const periods = (cluster.now - since) / config.probeIntervalMs
      const pings = sent.filter(({ _tag }) => _tag === "Ping").length
      assert.isAtMost(pings, five.length * (periods + 1))
      assert.isAtLeast(pings, five.length * periods * 0.7)
      assert.isAtMost(sent.length, 2 * pings + five.length)
      for (const message of sent) {
        assert.include(["Ping", "Ack"], message._tag)
        assert.strictEqual("updates" in message && message.updates.length, 0)
      }
    }
  )

  it.each(seeds)(
    "[P78] seed %i: bring updates that were lost to all nodes soon, even if nothing else changes",
    (seed) => {
      const cluster = formed(seed, ...five)
      cluster.run(30_000)
      // updates are lost while pings and acks arrive, so no node is declared dead
      cluster.loses = ({ _tag }) => _tag === "Gossip" || _tag === "State"
      const told = cluster.perform.bind(cluster)
      for (const change of [{ labels: { zone: "eu" } }, { cordoned: true }, { synced: false }]) {
        told("b", cluster.swims.get("b")!.announce(change))
      }
      // updates on pings are lost too, until no node sends them any more
      cluster.strips = true
      cluster.run(60_000)
      const known = (of: string) => [...cluster.swims.values()].map((swim) => swim.members.get(of)!)
      assert.isTrue(known("b").some(({ cordoned }) => cordoned !== true), "it was lost")
      cluster.loses = () => false
      cluster.strips = false
      cluster.until("all know it", () => known("b").every(({ cordoned, synced }) => cordoned === true && !synced), 5000)
      assert.strictEqual(new Set([...cluster.swims.values()].map(({ digest }) => digest)).size, 1)
    }
  )

  it("[P78] have the same digest for the same members, in whatever order updates came, and another one otherwise", () => {
    const updates = [update("b"), update("c", { incarnation: 2 }), update("d", { status: "dead" }), update("e")]
    const numberOf = (told: ReadonlyArray<Update>): number => {
      const a = make("a")
      for (const one of told) a.receive("b", { _tag: "Gossip", updates: [one] }, 0)
      return a.digest
    }
    const same = numberOf(updates)
    assert.strictEqual(numberOf([...updates].reverse()), same)
    assert.strictEqual(
      numberOf([update("c"), update("c", { incarnation: 1 }), update("e", { boot: 0 }), ...updates]),
      same
    )
    for (const change of [{ boot: 2 }, { incarnation: 3 }, { life: 1 }, { status: "suspect" }] as const) {
      assert.notStrictEqual(numberOf([...updates, update("c", { incarnation: 2, ...change })]), same)
    }
    assert.notStrictEqual(numberOf(updates.slice(1)), same)
    assert.strictEqual(numberOf(updates), 2816474881, "on any runtime")
  })

  it("[P78] exchange differences when a probe is answered, but not with each answer", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: [update("b")], answer: true, digest: 0 }, 0)
    const exchangedAt: Array<number> = []
    for (let now = 0; now < 6000; now += TICK_MS) {
      for (const output of a.tick(now)) {
        if (output._tag !== "Send" || output.message._tag !== "Ping") continue
        const { seq } = output.message
        for (const next of a.receive("b", { _tag: "Ack", seq, updates: [], digest: a.digest + 1 }, now)) {
          if (next._tag === "Send" && next.message._tag === "State") exchangedAt.push(now)
        }
      }
    }
    assert.isAtLeast(exchangedAt.length, 4)
    for (const [i, at] of exchangedAt.entries()) if (i > 0) assert.isAtLeast(at - exchangedAt[i - 1]!, 1000)
  })

  it("[T2] immediately dial a member that they consider dead if another node reports it as alive", () => {
    const seenBy = (known: Partial<Update>, told: Partial<Update>): ReadonlyArray<string> => {
      const a = make("a")
      a.receive("b", { _tag: "State", updates: [update("b"), update("x")], answer: true, digest: 0 }, 0)
      // from the member itself, the report needs no confirmation
      a.receive("x", { _tag: "Gossip", updates: [update("x", known)] }, 0)
      const updates = [update("b"), update("x", told)]
      return a.receive("b", { _tag: "State", updates, answer: true, digest: 0 }, 10)
        .flatMap((output) => output._tag === "Seen" ? [output.id] : [])
    }
    assert.deepStrictEqual(seenBy({ status: "dead" }, {}), ["x"])
    for (const status of ["suspect", "dead", "left"] as const) {
      assert.deepStrictEqual(seenBy({ status: "dead" }, { status }), [], status)
    }
    assert.deepStrictEqual(seenBy({ status: "dead" }, { boot: 0 }), [], "another run")
    assert.deepStrictEqual(seenBy({ status: "left" }, {}), [], "it has said goodbye")
    assert.deepStrictEqual(seenBy({}, {}), [])
  })

  it("[R11] evict a dead node together, also those that learned of its death late", () => {
    const a = make("a")
    a.receive("x", {
      _tag: "State",
      updates: [update("b"), update("x"), update("x", { status: "dead" })],
      answer: true,
      digest: 0
    }, 0)
    const late = config.forgetAfterMs / 2
    a.tick(late)
    const [state] = a.linkUp("b")
    const b = make("b")
    b.receive("a", decodeSwim(encodeSwim((state as SwimOutput & { _tag: "Send" }).message)), late)
    assert.strictEqual(b.members.get("x")?.status, "dead")
    assert.isFalse("goneMs" in b.members.get("x")!)
    b.tick(config.forgetAfterMs - 1)
    assert.isTrue(b.members.has("x"))
    const before = b.digest
    b.tick(config.forgetAfterMs)
    assert.isFalse(b.members.has("x"))
    assert.notStrictEqual(b.digest, before)
    a.tick(config.forgetAfterMs)
    assert.strictEqual(a.digest, b.digest)
  })

  it("[P82] probe each member within two rounds, in random order", () => {
    const cluster = formed(1, ...five)
    const before = cluster.sent.length
    cluster.run(2 * 4 * config.probeIntervalMs + 1000)
    for (const id of five) {
      const probed = cluster.sent.slice(before).filter(([, from, , { _tag }]) => from === id && _tag === "Ping")
      assert.deepStrictEqual([...new Set(probed.map(([, , to]) => to))].sort(), five.filter((other) => other !== id))
    }
    cluster.run(10 * 4 * config.probeIntervalMs)
    const targets = cluster.sent.slice(before).flatMap(([, from, to, { _tag }]) =>
      from === five[0] && _tag === "Ping" ? [to] : []
    )
    // In a fixed order, each of the four members would always be followed by the same one.
    assert.isAbove(new Set(targets.slice(1).map((to, at) => `${targets[at]} ${to}`)).size, 8)
  })

  it("[P78] pass each update on a limited number of times", () => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: ["b", "c", "d", "e"].map((id) => update(id)), answer: true, digest: 0 }, 0)
    let told = 0
    let last = 0
    for (let i = 0; i < 500; i++) {
      const [answer] = a.receive("b", { _tag: "Ping", seq: i, updates: [] }, 0)
      const updates = answer?._tag === "Send" && answer.message._tag === "Ack" ? answer.message.updates : []
      assert.isAtMost(updates.length, 16)
      told += updates.length
      if (updates.length > 0) last = i
    }
    const limit = config.retransmit * Math.ceil(Math.log2(6))
    assert.strictEqual(told, 4 * limit)
    assert.isAtMost(last, 4 * limit)
  })

  it("[P78] send messages of a limited size, however many updates there are", () => {
    const a = make("a")
    const updates = Array.from({ length: 500 }, (_, i) => update(`n${i}`))
    a.receive("n0", { _tag: "State", updates, answer: true, digest: 0 }, 0)
    const seen = new Set<string>()
    for (let i = 0; i < 500; i++) {
      for (const output of a.receive("n0", { _tag: "Ping", seq: i, updates: [] }, 0)) {
        if (output._tag !== "Send" || output.message._tag !== "Ack") continue
        assert.isAtMost(output.message.updates.length, 16)
        for (const { id } of output.message.updates) seen.add(id)
      }
    }
    assert.strictEqual(seen.size, 500, "the least told come first, so all are told")
  })

  it("ignore old updates, and don't pass them on", () => {
    const a = make("a")
    a.receive("b", {
      _tag: "State",
      updates: [update("b", { incarnation: 4 }), update("c", { boot: 3 })],
      answer: true,
      digest: 0
    }, 0)
    while (
      a.receive("b", { _tag: "Ping", seq: 1, updates: [] }, 0).some((output) =>
        output._tag === "Send" && output.message._tag === "Ack" && output.message.updates.length > 0
      )
    );
    const members = JSON.stringify([...a.members])
    for (const status of statuses) {
      const updates = [update("b", { status, incarnation: 3 }), update("c", { status, boot: 2, incarnation: 9 })]
      assert.deepStrictEqual(a.receive("b", { _tag: "Gossip", updates }, 0), [])
      const [ack, ...more] = a.receive("b", { _tag: "Ping", seq: 2, updates }, 0)
      assert.deepStrictEqual(more, [])
      assert.deepStrictEqual(ack, {
        _tag: "Send",
        to: "b",
        message: { _tag: "Ack", seq: 2, updates: [], digest: a.digest }
      })
    }
    assert.strictEqual(JSON.stringify([...a.members]), members)
  })

  it("ignore a response from another node than the probed one", () => {
    const a = make("a")
    a.receive("x", { _tag: "State", updates: [update("x")], answer: true, digest: 0 }, 0)
    let status: Status | undefined
    for (let now = 0; now < 10_000; now += TICK_MS) {
      for (const output of a.tick(now)) {
        if (output._tag !== "Send" || output.message._tag !== "Ping") continue
        a.receive("impostor", { _tag: "Ack", seq: output.message.seq, updates: [], digest: a.digest }, now)
        a.receive("x", { _tag: "Ack", seq: output.message.seq + 1000, updates: [], digest: a.digest }, now)
        a.receive("impostor", { _tag: "Nack", seq: output.message.seq + 1000, outcome: "answered" }, now)
      }
      status = a.members.get("x")!.status
    }
    assert.strictEqual(status, "dead")
  })

  it("probe a member for another node, and return the result", () => {
    const outcomeOf = (then: (swim: Swim, seq: number) => ReadonlyArray<SwimOutput>): SwimMessage | undefined => {
      const c = make("c")
      c.receive("a", { _tag: "State", updates: [update("a"), update("x")], answer: true, digest: 0 }, 0)
      c.tick(0)
      const [ping] = c.receive("a", { _tag: "PingReq", seq: 77, target: "x" }, 10)
      assert.isTrue(ping?._tag === "Send" && ping.to === "x" && ping.message._tag === "Ping")
      const seq = ((ping as SwimOutput & { _tag: "Send" }).message as SwimMessage & { _tag: "Ping" }).seq
      const to = then(c, seq).find((output) =>
        output._tag === "Send" && output.to === "a" && output.message._tag === "Nack" && output.message.seq === 77
      )
      return to?._tag === "Send" ? to.message : undefined
    }
    const nack = (outcome: "answered" | "refused" | "silent"): SwimMessage => ({ _tag: "Nack", seq: 77, outcome })
    const ack = (seq: number): SwimMessage => ({ _tag: "Ack", seq, updates: [], digest: 0 })
    assert.deepStrictEqual(outcomeOf((c, seq) => c.receive("x", ack(seq), 20)), nack("answered"))
    assert.deepStrictEqual(outcomeOf((c) => c.dialFailed("x", true, 20)), nack("refused"))
    assert.deepStrictEqual(
      outcomeOf((c) => [...c.tick(TICK_MS), ...c.tick(2 * TICK_MS), ...c.tick(3 * TICK_MS)]),
      nack("silent")
    )
    assert.isUndefined(outcomeOf((c) => c.dialFailed("x", false, 20)), "a dial that failed otherwise proves nothing")
    assert.deepStrictEqual(make("c").receive("a", { _tag: "PingReq", seq: 1, target: "nobody" }, 0), [])
  })

  it("[P83] tell a member immediately, and whenever it asks, that it is considered dead", () => {
    const a = make("a")
    a.receive("x", { _tag: "State", updates: [update("x")], answer: true, digest: 0 }, 0)
    a.tick(0)
    const outputs = a.dialFailed("x", true, 10)
    const dead = update("x", { status: "dead" })
    assert.deepInclude(outputs, { _tag: "Send", to: "x", message: { _tag: "Gossip", updates: [dead] } })
    for (let i = 0; i < 100; i++) {
      const answer = a.receive("x", { _tag: "Ping", seq: i, updates: [] }, 20)
      assert.deepStrictEqual(answer, [{
        _tag: "Send",
        to: "x",
        message: { _tag: "Ack", seq: i, updates: [{ ...dead, goneMs: 10 }], digest: a.digest }
      }])
    }
  })

  /** `a`, which knows b, c and x, probes x: the number of its ping. */
  const probing = (): { readonly a: Swim; readonly seq: number } => {
    const a = make("a")
    a.receive("b", { _tag: "State", updates: [update("b"), update("c"), update("x")], answer: true, digest: 0 }, 0)
    const [ping] = a.linkDown("x", 0)
    assert.isTrue(ping?._tag === "Send" && ping.to === "x" && ping.message._tag === "Ping")
    return { a, seq: ((ping as SwimOutput & { _tag: "Send" }).message as SwimMessage & { _tag: "Ping" }).seq }
  }
  const sends = (outputs: ReadonlyArray<SwimOutput>): ReadonlyArray<SwimOutput> =>
    outputs.filter(({ _tag }) => _tag === "Send")

  it("[H19] ask another node after a refused connection: the member is dead if that sees the same", () => {
    const { a, seq } = probing()
    const asked = a.dialFailed("x", true, 10)
    assert.sameDeepMembers([...asked], [
      { _tag: "Send", to: "b", message: { _tag: "PingReq", seq, target: "x" } },
      { _tag: "Send", to: "c", message: { _tag: "PingReq", seq, target: "x" } }
    ])
    assert.deepStrictEqual(a.dialFailed("x", true, 15), [], "its own word again is no second one")
    assert.strictEqual(a.members.get("x")!.status, "alive")
    a.receive("b", { _tag: "Nack", seq, outcome: "refused" }, 20)
    assert.strictEqual(a.members.get("x")!.status, "dead")
  })

  it("[H19] dial immediately after another node's refused connection: the member is dead if this node sees the same", () => {
    const { a, seq } = probing()
    assert.deepStrictEqual(a.receive("b", { _tag: "Nack", seq, outcome: "refused" }, 20), [
      { _tag: "Send", to: "x", message: { _tag: "Ping", seq, updates: [] } }
    ])
    assert.strictEqual(a.members.get("x")!.status, "alive")
    const outputs = a.dialFailed("x", true, 30)
    assert.strictEqual(a.members.get("x")!.status, "dead", "and waits for nobody else")
    assert.isTrue(sends(outputs).every((output) => output._tag === "Send" && output.message._tag === "Gossip"))
  })

  it("[H19] ping after another node's refused connection: the member is alive if it answers", () => {
    const { a, seq } = probing()
    a.receive("b", { _tag: "Nack", seq, outcome: "refused" }, 20)
    assert.deepStrictEqual(a.receive("c", { _tag: "Nack", seq, outcome: "refused" }, 25), [], "once is enough")
    a.receive("x", { _tag: "Ack", seq, updates: [], digest: a.digest }, 30)
    assert.deepStrictEqual(a.dialFailed("x", true, 40), [], "no probe, no finding")
    assert.strictEqual(a.members.get("x")!.status, "alive")
  })

  it("[H19] ping after another node's refused connection: a silent member is suspect, not dead", () => {
    const { a, seq } = probing()
    a.receive("b", { _tag: "Nack", seq, outcome: "refused" }, 20)
    assert.strictEqual(alone(a, 700, (now) => a.members.get("x")!.status === "dead" ? now : undefined), undefined)
    assert.strictEqual(a.members.get("x")!.status, "suspect")
  })

  it("answer a request to probe themselves, and ping nobody", () => {
    const a = make("a")
    assert.deepStrictEqual(a.receive("b", { _tag: "PingReq", seq: 7, target: "a" }, 0), [
      { _tag: "Send", to: "b", message: { _tag: "Nack", seq: 7, outcome: "answered" } }
    ])
    assert.deepStrictEqual(a.dialFailed("a", true, 10), [])
  })

  it.each(["dead", "left"] as const)("don't probe a member that is %s, immediately or later", (status) => {
    const a = make("a")
    a.receive("b", { _tag: "Gossip", updates: [update("x", { status })] }, 0)
    assert.deepStrictEqual(a.receive("b", { _tag: "PingReq", seq: 7, target: "x" }, 0), [])
    assert.deepStrictEqual(a.dialFailed("x", true, 10), [])
    for (let now = 0; now < 3000; now += TICK_MS) assert.deepStrictEqual(a.tick(now), [])
  })

  it("probe a suspected member on request", () => {
    const a = make("a")
    a.receive("b", { _tag: "Gossip", updates: [update("x", { status: "suspect" })] }, 0)
    const [ping] = a.receive("b", { _tag: "PingReq", seq: 7, target: "x" }, 0)
    assert.isTrue(ping?._tag === "Send" && ping.to === "x" && ping.message._tag === "Ping")
  })

  it("[H19] ask another node before an anonymous suspicion is believed", () => {
    const a = deaf()
    a.receive("b", { _tag: "State", updates: [update("b"), update("x")], answer: true, digest: 0 }, 0)
    a.tick(0)
    a.receive("b", { _tag: "Ping", seq: 1, updates: [update("x", { status: "suspect" })] }, 0)
    const asked = Array.from({ length: 20 }, (_, i) => a.tick((i + 1) * TICK_MS)).flat()
      .filter((output) => output._tag === "Send" && output.message._tag === "PingReq")
    assert.isAtLeast(asked.length, 1)
    assert.strictEqual(a.members.get("x")!.status, "suspect")
  })

  it("send the same messages for the same seed", () => {
    const messages = (seed: number): string => {
      const cluster = formed(seed, ...five)
      cluster.run(5000)
      cluster.crash("c")
      cluster.run(5000)
      return JSON.stringify(cluster.sent)
    }
    assert.strictEqual(messages(7), messages(7))
    assert.notStrictEqual(messages(7), messages(8))
  })
})

describe("evicted members", () => {
  it("[H24] are those that have been dead for forgetAfter, and no living ones", () => {
    const swim = new Swim(update("a"), { ...config, forgetAfterMs: 10_000 }, seededRandom(1))
    const updates = [
      update("b"),
      update("x", { status: "dead" }),
      update("y", { status: "left" }),
      update("z", { status: "dead" })
    ]
    swim.receive("b", { _tag: "State", updates, answer: true, digest: 0 }, 0)
    swim.receive("z", { _tag: "Gossip", updates: [update("z", { incarnation: 1 })] }, 100)
    const known = (): ReadonlyArray<string> => [...swim.members.values()].map(({ id }: MemberRecord) => id)
    let at = 0
    for (; at < 9900; at += TICK_MS) {
      for (const output of swim.tick(at)) {
        if (output._tag !== "Send" || output.message._tag !== "Ping") continue
        swim.receive(output.to, { _tag: "Ack", seq: output.message.seq, updates: [], digest: swim.digest }, at)
      }
    }
    assert.deepStrictEqual(known(), ["a", "b", "x", "y", "z"])
    swim.tick(10_000)
    assert.deepStrictEqual(known(), ["a", "b", "z"], "z was dead, but is alive again")
  })

  /** A node that has evicted x (boot 2, dead at incarnation 3). */
  const forgetful = (): Swim => {
    const a = new Swim(update("a"), { ...config, forgetAfterMs: 1000 }, seededRandom(1))
    a.receive("b", { _tag: "Gossip", updates: [update("x", { boot: 2, incarnation: 3, status: "dead" })] }, 0)
    a.tick(999)
    assert.isTrue(a.members.has("x"))
    a.tick(1000)
    assert.isFalse(a.members.has("x"))
    return a
  }

  const old: ReadonlyArray<readonly [string, Partial<Update>]> = [
    ["alive before the death", { boot: 2, incarnation: 2 }],
    ["suspect before the death", { boot: 2, incarnation: 3, status: "suspect" }],
    ["dead again", { boot: 2, incarnation: 3, status: "dead" }],
    ["alive as an earlier boot", { boot: 1, incarnation: 9 }],
    ["left as an earlier boot", { boot: 1, incarnation: 9, status: "left" }]
  ]
  it.each(old)("[H24] don't return because of old updates: %s", (_, change) => {
    for (const tag of ["State", "Gossip", "Ping"] as const) {
      const a = forgetful()
      const updates = [update("x", change)]
      const message: SwimMessage = tag === "State"
        ? { _tag: tag, updates, answer: true, digest: 0 }
        : tag === "Gossip"
        ? { _tag: tag, updates }
        : { _tag: tag, seq: 1, updates }
      for (let i = 0; i < 2; i++) {
        const outputs = a.receive("b", message, 1001)
        assert.deepStrictEqual(outputs.filter(({ _tag }) => _tag === "Changed"), [])
        assert.isFalse(a.members.has("x"))
      }
    }
  })

  const news: ReadonlyArray<readonly [string, Partial<Update>]> = [
    ["after they have rejoined", { boot: 2, incarnation: 0, life: 1 }],
    ["with their next boot", { boot: 3 }]
  ]
  it.each(news)("[H24] return with a new update: %s", (_, change) => {
    const a = forgetful()
    const changed = a.receive("x", { _tag: "State", updates: [update("x", change)], answer: true, digest: 0 }, 1001)
      .filter((output) => output._tag === "Changed")
    assert.deepStrictEqual(changed.map(({ before, member }) => [before, member.id, member.status]), [
      [undefined, "x", "alive"]
    ])
    a.tick(1002)
    a.receive("x", { _tag: "Gossip", updates: [update("x", { ...change, status: "dead" })] }, 1100)
    a.tick(1100)
    assert.strictEqual(a.members.get("x")!.status, "dead")
    for (let now = 1100; now <= 2100; now += TICK_MS) a.tick(now)
    a.tick(2100)
    assert.isFalse(a.members.has("x"), "forgotten again, with what was known last")
    a.receive("b", { _tag: "State", updates: [update("x", change)], answer: true, digest: 0 }, 2101)
    assert.isFalse(a.members.has("x"))
  })
})
