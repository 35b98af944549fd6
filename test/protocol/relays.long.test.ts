// Relays: nodes that can't connect reach each other through a third one, and no message arrives twice.
import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { relayFrame } from "../../src/protocol/wire/relayFrames.ts"
import { type RelayOutput, Relays } from "../../src/protocol/rules/relays.ts"

const CHANNEL = 4
const STEP = 50
const NOTICED_MS = 1000
const limits = { maxFrameBytes: 64 * 1024, maxQueuedBytes: 4 * 1024 * 1024 }

const text = (body: Uint8Array): string => Buffer.from(body).toString("utf8")

class Station {
  readonly relays: Relays
  readonly peer: { readonly id: string; readonly boot: number; readonly address: string }
  readonly heard: Array<{ readonly from: string; readonly text: string }> = []
  readonly events: Array<string> = []
  readonly reached = new Set<string>()
  constructor(id: string) {
    this.peer = { id, boot: 1, address: `at-${id}` }
    this.relays = new Relays(id, limits)
  }
}

/**
 * Simulated nodes that connect as soon as possible, and lose connections as soon as they are cut. `old` ones don't
 * support relays.
 */
class RelayCluster {
  readonly stations: ReadonlyMap<string, Station>
  readonly old: ReadonlySet<string>
  readonly cuts = new Set<string>()
  /** Ends of cut connections that have not noticed the cut yet. */
  readonly unaware = new Set<string>()
  /** Since when. */
  readonly #connections = new Map<string, number>()
  /** Connections that carry frames for this long, and are lost a while after that. */
  readonly brief = new Map<string, number>()
  #frames: Array<() => void> = []
  dials = 0
  /** Frames that an old node was sent, besides the first. */
  unreadable = 0
  now = 0

  constructor(ids: ReadonlyArray<string>, old: ReadonlyArray<string> = []) {
    this.stations = new Map(ids.map((id) => [id, new Station(id)]))
    this.old = new Set(old)
  }

  at(id: string): Station {
    return this.stations.get(id)!
  }

  isConnected(a: string, b: string): boolean {
    return this.#connections.has(`${a} ${b}`)
  }

  /** Whether frames arrive over their connection. */
  isWell(a: string, b: string): boolean {
    return this.now - (this.#connections.get(`${a} ${b}`) ?? -Infinity) < (this.brief.get(`${a} ${b}`) ?? Infinity)
  }

  cut(a: string, b: string): void {
    for (const pair of [`${a} ${b}`, `${b} ${a}`]) this.cuts.add(pair)
  }

  mend(a: string, b: string): void {
    for (const pair of [`${a} ${b}`, `${b} ${a}`]) this.cuts.delete(pair)
  }

  #perform(id: string, outputs: ReadonlyArray<RelayOutput>): void {
    const { events, heard, reached, relays } = this.at(id)
    for (const output of outputs) {
      switch (output._tag) {
        case "Send": {
          const { frame, to } = output
          if (!this.isConnected(id, to)) {
            this.#perform(id, relays.sendFailed(to, frame))
            break
          }
          this.#frames.push(() => {
            if (!this.isConnected(id, to) || !this.isWell(id, to)) return
            if (this.old.has(to)) this.unreadable += (frame as ReadonlyArray<unknown>)[0] === 0 ? 0 : 1
            else this.#perform(to, this.at(to).relays.receive(id, structuredClone(frame), this.now))
          })
          break
        }
        case "Up":
          assert.isFalse(reached.has(output.peer.id), `${id}: ${output.peer.id} comes up twice`)
          reached.add(output.peer.id)
          events.push(`up ${output.peer.id}${output.via === undefined ? "" : ` via ${output.via}`}`)
          break
        case "Down":
          assert.isTrue(reached.has(output.peer.id), `${id}: ${output.peer.id} ends twice`)
          reached.delete(output.peer.id)
          events.push(`down ${output.peer.id}`)
          break
        case "Deliver":
          heard.push({ from: output.from.id, text: text(output.body) })
          break
        case "Disconnect":
          this.#connections.delete(`${id} ${output.id}`)
          this.unaware.delete(`${id} ${output.id}`)
          break
        case "Dial":
          this.dials++
          break
        case "Unreachable":
          break
      }
    }
  }

  #connect(a: string, b: string): void {
    if (this.unaware.has(`${a} ${b}`)) return
    const isUp = this.isConnected(a, b)
    const isWhole = isUp && this.isConnected(b, a)
    const briefMs = this.brief.get(`${a} ${b}`) ?? Infinity
    const isLost = this.now - (this.#connections.get(`${a} ${b}`) ?? this.now) > briefMs + NOTICED_MS
    const isCut = this.cuts.has(`${a} ${b}`) || isLost
    if (isUp && (isCut || !isWhole)) {
      this.#connections.delete(`${a} ${b}`)
      if (!this.old.has(a)) this.#perform(a, this.at(a).relays.onDisconnected(b, "cut", this.now))
    }
    if (isUp || isCut || this.isConnected(b, a)) return
    for (const [one, other] of [[a, b], [b, a]] as const) this.#connections.set(`${one} ${other}`, this.now)
    for (const [one, other] of [[a, b], [b, a]] as const) {
      if (!this.old.has(one)) this.#perform(one, this.at(one).relays.onConnected(this.at(other).peer, this.now))
    }
  }

  /** Lets time pass. All nodes try to reach each other, as in a cluster. */
  pass(millis: number): this {
    const ids = [...this.stations.keys()]
    for (const end = this.now + millis; this.now < end; this.now += STEP) {
      for (const a of ids) for (const b of ids) if (a !== b) this.#connect(a, b)
      for (const a of ids) {
        if (this.old.has(a)) continue
        for (const b of ids) this.at(a).relays.requestRoute(b, this.now)
        this.#perform(a, this.at(a).relays.tick(this.now))
      }
      this.settle()
    }
    return this
  }

  /** Delivers frames until none is in flight. */
  settle(): void {
    for (let count = 0; this.#frames.length > 0; count++) {
      assert.isBelow(count, 10_000, "frames go in circles")
      for (const deliver of this.#frames.splice(0)) deliver()
    }
  }

  say(from: string, to: string, what: string, lane: "protocol" | "user" = "user"): boolean {
    const [isQueued, outputs] = this.at(from).relays.send(to, CHANNEL, Buffer.from(what), lane)
    this.#perform(from, outputs)
    return isQueued
  }
}

describe("a relay", () => {
  it("connects two nodes that can't reach each other, until they can", () => {
    const cluster = new RelayCluster(["a", "b", "c"])
    cluster.cut("a", "b")
    cluster.pass(1000)
    assert.isTrue(cluster.say("a", "b", "hello"))
    assert.isTrue(cluster.say("b", "a", "hello yourself"))
    cluster.settle()
    assert.deepStrictEqual(cluster.at("b").heard, [{ from: "a", text: "hello" }])
    assert.deepStrictEqual(cluster.at("a").heard, [{ from: "b", text: "hello yourself" }])
    cluster.mend("a", "b")
    cluster.pass(1000)
    assert.isFalse(cluster.at("a").relays.isRelayed("b") || cluster.at("b").relays.isRelayed("a"))
    assert.deepStrictEqual(cluster.at("a").events.slice(-3), ["up b via c", "down b", "up b"])
  })

  it("is replaced when it is lost", () => {
    const cluster = new RelayCluster(["a", "b", "c", "d"])
    cluster.cut("a", "b")
    cluster.pass(1000)
    const via = cluster.at("a").events.at(-1)!.slice(-1)
    cluster.cut(via, "b")
    cluster.pass(1500)
    cluster.say("a", "b", "still here")
    cluster.settle()
    assert.deepStrictEqual(cluster.at("b").heard, [{ from: "a", text: "still here" }])
  })

  it("is used only if it and the other end support relaying: an older node gets no frame that it can't read", () => {
    for (const old of ["b", "c"]) {
      const cluster = new RelayCluster(["a", "b", "c"], [old])
      cluster.cut("a", "b")
      cluster.pass(5000)
      assert.isFalse(cluster.at("a").relays.isRelayed("b"))
      assert.strictEqual(cluster.unreadable, 0)
    }
  })

  it("is never chained: two relays in a row connect nobody", () => {
    const cluster = new RelayCluster(["a", "b", "c", "d"])
    for (const [one, other] of [["a", "c"], ["a", "d"], ["b", "d"]] as const) cluster.cut(one, other)
    cluster.pass(5000)
    assert.isTrue(cluster.at("a").relays.isRelayed("c"))
    assert.isFalse(cluster.at("a").relays.isRelayed("d"))
  })

  it("carries many frames up to the size limit in order, protocol frames first", () => {
    const cluster = new RelayCluster(["a", "b", "c"])
    cluster.cut("a", "b")
    cluster.pass(1000)
    const large = "x".repeat(limits.maxFrameBytes)
    const said = Array.from({ length: 40 }, (_, index) => `${index} ${index % 2 === 0 ? large.slice(10) : ""}`)
    for (const what of said) assert.isTrue(cluster.say("a", "b", what))
    assert.isTrue(cluster.say("a", "b", "urgent", "protocol"))
    cluster.settle()
    const heard = cluster.at("b").heard.map((message) => message.text)
    assert.isBelow(heard.indexOf("urgent"), heard.length - 1)
    assert.deepStrictEqual(heard.filter((what) => what !== "urgent"), said)
  })

  it("closes a connection when more than its limit waits for it", () => {
    const cluster = new RelayCluster(["a", "b", "c"])
    cluster.cut("a", "b")
    cluster.pass(1000)
    const frame = "x".repeat(limits.maxFrameBytes)
    let count = 0
    while (cluster.say("a", "b", frame)) assert.isBelow(count++, 100)
    assert.isFalse(cluster.at("a").relays.isRelayed("b"))
    cluster.settle()
    assert.isFalse(cluster.at("b").relays.isRelayed("a"))
  })

  it("closes a connection whose other end breaks the protocol, and stays connected itself", () => {
    const cluster = new RelayCluster(["a", "b", "c"])
    cluster.cut("a", "b")
    cluster.pass(1000)
    const { relays } = cluster.at("a")
    const broken = relayFrame.encode({ _tag: "From", ...cluster.at("b").peer, session: 2, message: [4, "no lane"] })
    assert.deepStrictEqual(relays.receive("c", broken, cluster.now).map(({ _tag }) => _tag), ["Send", "Down"])
    assert.isTrue(relays.isConnected("c"))
  })

  it("replaces a direct connection that the other side has lost", () => {
    const cluster = new RelayCluster(["a", "b", "c"])
    cluster.pass(5000)
    // the connection falls silent: a notices it first, and can't dial b
    cluster.cut("a", "b")
    cluster.unaware.add("b a")
    cluster.pass(1000)
    assert.deepStrictEqual(cluster.at("b").events.slice(-2), ["down a", "up a via c"])
  })

  it.each([0, 500, 4000, 15_000])(
    "stays in use while direct connections carry data for %d ms only, and those are tried less and less often",
    (briefMs) => {
      const cluster = new RelayCluster(["a", "b", "c"])
      cluster.pass(100_000)
      const isHeard = (from: string, to: string): boolean =>
        cluster.at(from).relays.isConnected(to) ? cluster.isWell(from, to) : cluster.at(from).relays.isRelayed(to)
      for (const pair of ["a b", "b a"]) cluster.brief.set(pair, briefMs)
      cluster.pass(10_000 + 4 * briefMs)
      cluster.dials = 0
      for (let ms = 0; ms < 300_000; ms += STEP) {
        cluster.pass(STEP)
        assert.isTrue(isHeard("a", "b") && isHeard("b", "a"), `after ${ms} ms`)
      }
      assert.isBelow(cluster.dials, 30)
      cluster.brief.clear()
      cluster.pass(100_000)
      assert.isTrue(cluster.at("a").relays.isConnected("b") && cluster.at("b").relays.isConnected("a"))
      // a connection that is lost once, after a long time, is replaced at once
      const before = cluster.at("a").events.length
      cluster.cut("a", "b")
      cluster.pass(STEP)
      cluster.mend("a", "b")
      cluster.pass(STEP)
      assert.deepStrictEqual(cluster.at("a").events.slice(before), ["down b", "up b"])
    }
  )

  it("is not used with an older node whose connections last only a moment: each new connection is used", () => {
    for (const old of ["a", "b", "c"]) {
      const cluster = new RelayCluster(["a", "b", "c"], [old])
      for (const pair of ["a b", "b a"]) cluster.brief.set(pair, 500)
      for (const [one, other] of [["a", "b"], ["b", "a"]] as const) {
        if (one === old) continue
        for (let count = 0; count < 20; count++) {
          let steps = 0
          while (cluster.pass(STEP).at(one).relays.isConnected(other)) assert.isBelow(steps++, 100, "it is lost")
          assert.isTrue(
            cluster.pass(2 * STEP).at(one).relays.isConnected(other),
            `${old} is released: ${one} to ${other}`
          )
        }
      }
      assert.strictEqual(cluster.unreadable, 0)
    }
  })

  it("is not used after a single lost connection: the next direct one is used immediately", () => {
    const cluster = new RelayCluster(["a", "b", "c"])
    cluster.pass(1000)
    cluster.cut("a", "b")
    cluster.pass(1000)
    cluster.mend("a", "b")
    cluster.pass(2 * STEP)
    assert.isTrue(cluster.at("a").relays.isConnected("b") && cluster.at("b").relays.isConnected("a"))
  })

  it("for random cuts: all nodes that can reach each other do in the end, in order and without duplicates", () => {
    for (let seed = 1; seed <= 40; seed++) {
      const random = seededRandom(seed)
      const pick = <A>(items: ReadonlyArray<A>): A => items[Math.floor(random() * items.length)]!
      const ids = ["a", "b", "c", "d", "e", "f"].slice(0, 3 + Math.floor(random() * 4))
      const cluster = new RelayCluster(ids, ids.filter(() => random() < 0.15))
      const knowing = ids.filter((id) => !cluster.old.has(id))
      let next = 0
      for (let step = 0; step < 60; step++) {
        const [a, b] = [pick(ids), pick(ids)]
        if (a === b) continue
        const chance = random()
        if (chance < 0.4) cluster.cut(a, b)
        else if (chance < 0.65) cluster.mend(a, b)
        for (const from of knowing) for (const to of knowing) if (from !== to) cluster.say(from, to, String(next++))
        cluster.pass(pick([0, 50, 300, 2000]))
      }
      cluster.pass(8000)
      for (const a of knowing) {
        for (const b of knowing) {
          if (a === b) continue
          const isCut = cluster.cuts.has(`${a} ${b}`)
          const canHelp = knowing.some((c) =>
            c !== a && c !== b && !cluster.cuts.has(`${a} ${c}`) && !cluster.cuts.has(`${c} ${b}`)
          )
          assert.strictEqual(cluster.at(a).reached.has(b), !isCut || canHelp, `seed ${seed}: ${a} reaches ${b}`)
          const heard = cluster.at(b).heard.filter(({ from }) => from === a).map((message) => Number(message.text))
          assert.deepStrictEqual(heard, [...new Set(heard)].sort((x, y) => x - y), `seed ${seed}: from ${a} to ${b}`)
          if (!isCut || !canHelp) continue
          assert.isTrue(cluster.say(a, b, String(next)), `seed ${seed}`)
          cluster.settle()
          assert.strictEqual(cluster.at(b).heard.at(-1)?.text, String(next++), `seed ${seed}: ${a} is heard by ${b}`)
        }
      }
      assert.strictEqual(cluster.unreadable, 0)
    }
  })
})
