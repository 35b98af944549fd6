// When a connection is pinged, and when it counts as silent: with two ends of a slow, cut or suspended pipe, without
// sockets.
import { assert, describe, it } from "@effect/vitest"
import { LivenessCheck, type Verdict } from "../../../adapters/websocket/livenessCheck.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"

const TIMEOUT = 4000
const INTERVAL = TIMEOUT / 16
const STEP = 50

interface Piece {
  readonly kind: "message" | "ping" | "pong"
  readonly bytes: number
  readonly text: string
  left: number
}

/** A direction of a connection: delivers data in order, at a limited rate. */
class Pipe {
  bytesPerMs = Infinity
  isCut = false
  #pieces: Array<Piece> = []

  put(kind: Piece["kind"], bytes: number, text = ""): void {
    this.#pieces.push({ kind, bytes, text, left: bytes })
  }

  /** Returns the data that arrives in one step. */
  run(): Array<Piece> {
    if (this.isCut) return []
    let room = this.bytesPerMs * STEP
    const out: Array<Piece> = []
    while (this.#pieces.length > 0 && room > 0) {
      const [first] = this.#pieces
      const taken = Math.min(room, first!.left)
      room -= taken
      first!.left -= taken
      if (first!.left > 0) break
      out.push(this.#pieces.shift()!)
    }
    return out
  }
}

class End {
  readonly liveness: LivenessCheck
  readonly out = new Pipe()
  readonly verdicts: Array<Verdict> = []
  #held: Array<Piece> = []
  #nextTick = INTERVAL
  busyUntil = 0
  silentAt: number | undefined

  constructor(first: boolean) {
    this.liveness = new LivenessCheck(TIMEOUT, INTERVAL, 0, first)
  }

  send(bytes: number): void {
    const announced = this.liveness.beforeSend(bytes)
    if (announced !== undefined) this.out.put("ping", 1, announced)
    this.out.put("message", bytes)
  }

  /** A node that is held up looks first, and reads after that, as event loops do. */
  step(now: number, arrived: ReadonlyArray<Piece>): void {
    this.#held.push(...arrived)
    if (now < this.busyUntil) return
    if (now >= this.#nextTick) {
      this.#nextTick = now + INTERVAL
      const verdict = this.liveness.tick(now)
      this.verdicts.push(verdict)
      if (verdict === "ping") this.out.put("ping", 1, this.liveness.ping())
      if (verdict === "silent") this.silentAt ??= now
    }
    for (const { bytes, kind, text } of this.#held.splice(0)) {
      if (kind === "message") this.liveness.onMessage(bytes)
      else if (kind === "pong") this.liveness.onPong(text)
      else {
        this.liveness.onPing(text)
        this.out.put("pong", 1, text)
      }
    }
  }
}

class Link {
  readonly a = new End(true)
  readonly b = new End(false)
  now = 0

  /** Runs for this long. `each` may send data, cut the connection, or stall it. */
  run(millis: number, each: (now: number) => void = () => {}): this {
    for (const end = this.now + millis; this.now < end;) {
      this.now += STEP
      each(this.now)
      this.b.step(this.now, this.a.out.run())
      this.a.step(this.now, this.b.out.run())
    }
    return this
  }
}

const every = (millis: number, run: () => void) => (now: number): void => {
  if (now % millis === 0) run()
}
const pings = ({ verdicts }: End): number => verdicts.filter((verdict) => verdict === "ping").length

describe("the health check of a connection", () => {
  it("sends 1 to 1.5 pings per timeout, from both sides together, on an idle connection", () => {
    const { a, b } = new Link().run(60_000)
    assert.isAtLeast(pings(a) + pings(b), 60_000 / TIMEOUT)
    assert.isAtMost(pings(a) + pings(b), 1.5 * 60_000 / TIMEOUT)
    assert.isUndefined(a.silentAt ?? b.silentAt)
  })

  it("sends at most 1.5 pings per timeout while both sides send messages", () => {
    const link = new Link()
    link.run(
      60_000,
      every(500, () => {
        link.a.send(100)
        link.b.send(100)
      })
    )
    assert.isAtMost(pings(link.a) + pings(link.b), 1.5 * 60_000 / TIMEOUT)
  })

  const cuts = [
    { title: "in both directions", cut: (link: Link) => void (link.a.out.isCut = link.b.out.isCut = true) },
    { title: "in one direction", cut: (link: Link) => void (link.a.out.isCut = true) },
    { title: "in the other direction", cut: (link: Link) => void (link.b.out.isCut = true) }
  ]
  const loads = [
    { title: "without traffic", atMostMs: 2 * TIMEOUT, load: () => {} },
    { title: "when one side sends", atMostMs: TIMEOUT + 2 * INTERVAL, load: (link: Link) => link.a.send(100) },
    {
      title: "when both sides send",
      atMostMs: 2 * TIMEOUT,
      load: (link: Link) => {
        link.a.send(100)
        link.b.send(100)
      }
    },
    { title: "under heavy traffic", atMostMs: 2 * TIMEOUT, load: (link: Link) => link.a.send(256 * 1024) }
  ]
  for (const { cut, title } of cuts) {
    for (const { atMostMs, load, title: loaded } of loads) {
      it(`finds a connection that is silent ${title}, ${loaded}, on at least one side`, () => {
        const link = new Link()
        const each = every(250, () => load(link))
        link.run(10_000, each)
        assert.isUndefined(link.a.silentAt ?? link.b.silentAt)
        cut(link)
        link.run(20_000, each)
        const found = Math.min(link.a.silentAt ?? Infinity, link.b.silentAt ?? Infinity) - 10_000
        assert.isAtMost(found, atMostMs)
      })
    }
  }

  it("accepts 64 MiB in flight in both directions on a slow link", () => {
    const link = new Link()
    link.a.out.bytesPerMs = link.b.out.bytesPerMs = 256
    for (let i = 0; i < 64; i++) {
      link.a.send(1024 * 1024)
      link.b.send(1024 * 1024)
    }
    link.run(300_000)
    assert.isUndefined(link.a.silentAt ?? link.b.silentAt)
    assert.notInclude([...link.a.verdicts, ...link.b.verdicts], "doubted")
  })

  it("tolerates a pong that is queued behind a large message, but suspects the link if that message never arrives", () => {
    const link = new Link()
    link.a.out.bytesPerMs = link.b.out.bytesPerMs = 256
    link.b.busyUntil = 1000
    link.a.send(1024 * 1024)
    link.run(950)
    assert.isTrue(link.a.liveness.isDoubted)
    // the pong is queued behind this message
    link.b.send(1024 * 1024)
    link.run(STEP)
    assert.isFalse(link.a.liveness.isDoubted)
    link.b.out.isCut = true
    link.run(8500)
    assert.isTrue(link.a.liveness.isDoubted)
    assert.lengthOf(link.a.verdicts.filter((verdict) => verdict === "doubted"), 2)
  })

  it("reads what has arrived during a suspension before it decides", () => {
    const link = new Link()
    const each = every(100, () => link.b.send(100))
    link.run(9_900, each)
    link.a.send(100)
    link.a.busyUntil = 30_000
    link.run(40_000, each)
    assert.isUndefined(link.a.silentAt)
  })

  it("isn't satisfied by incoming data alone, since outgoing data may be lost", () => {
    const link = new Link()
    link.run(10_000, every(100, () => link.b.send(100)))
    link.a.out.isCut = true
    link.run(TIMEOUT, every(100, () => link.b.send(100)))
    assert.isFalse(link.a.liveness.isProven(link.now))
  })

  it("ignores invalid data that a peer puts into its pings and pongs", () => {
    const { a } = new Link()
    a.liveness.ping()
    for (const text of ["", "x", "-1", "1e999 1e999", " ", "NaN 5", "2 -5"]) {
      a.liveness.onPing(text)
      a.liveness.onPong(text)
    }
    assert.isFalse(a.liveness.tick(TIMEOUT) === "ping")
  })

  it("for random seeds: closes no link with at least 2 Mbit/s whose nodes stall for up to half a timeout", () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = seededRandom(seed)
      const link = new Link()
      const ends = [link.a, link.b]
      for (const { out } of ends) out.bytesPerMs = 128 * 2 ** (1 + 8 * random())
      link.run(60_000, (now) => {
        for (const end of ends) {
          if (random() < 0.005) end.send(1 + random() ** 4 * 1024 * 1024)
          if (random() < 0.002 && now > end.busyUntil + TIMEOUT) end.busyUntil = now + random() * TIMEOUT / 2
        }
      })
      assert.isUndefined(link.a.silentAt ?? link.b.silentAt, `seed ${seed}`)
    }
  })
})
