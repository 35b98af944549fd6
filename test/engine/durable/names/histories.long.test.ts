// Nightly only.
// Random histories of durable names over several clusters: what was acknowledged is there, and what has ended stays so.
import process from "node:process"
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { failureOf } from "../../engineCluster.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { clusterOn, crashAll, Room, type RoomCluster, Sleeper, startLater, Stores } from "./rooms.ts"

/** What is certain of a name. */
interface Known {
  /** Undefined: an operation without an answer may have registered or ended it. */
  exists: boolean | undefined
  /** Acknowledged since its registration. */
  lines: Array<string>
}

const NODES = ["a", "b", "c"]
const OPERATIONS = [
  ...["register", "register", "register", "say", "say", "say", "say", "unregister"],
  ...["wait", "wait", "crash", "leave", "split"]
]

/** Even names leave memory. */
const typeOf = (name: string): typeof Room => Number(name[0]) % 2 === 0 ? Sleeper as unknown as typeof Room : Room

class History {
  readonly #random: () => number
  readonly #known = new Map<string, Known>()
  readonly log: Array<string> = []
  #lines = 0
  /** How far the clocks of the present cluster are ahead. */
  aheadMs = 0

  constructor(seed: number) {
    this.#random = seededRandom(seed)
    for (let n = 0; n < 6; n++) this.#known.set(`${n}@${NODES[n % 3]}`, { exists: false, lines: [] })
  }

  pick<A>(all: ReadonlyArray<A>): A {
    return all[Math.floor(this.#random() * all.length)]!
  }

  async step(cluster: RoomCluster): Promise<void> {
    const id = this.pick(cluster.world.running).id
    const name = this.pick([...this.#known.keys()])
    const known = this.#known.get(name)!
    const type = typeOf(name)
    const what = this.pick(OPERATIONS)
    this.log.push(`${cluster.nowMs} ${id}: ${what} ${name}`)
    switch (what) {
      case "register": {
        const exit = await cluster.ask(id, (rooms) => rooms.register(name, type, {}))
        const failure = failureOf(exit)
        this.log.push(`  ${failure ?? "registered"}`)
        if (Exit.isSuccess(exit)) {
          assert.notStrictEqual(known.exists, true, `${name} was registered twice`)
          Object.assign(known, { exists: true, lines: [] })
        } else if (failure === "NameTaken") {
          assert.notStrictEqual(known.exists, false, `${name} had ended`)
          known.exists = true
        } else if (known.exists === false) known.exists = undefined
        return
      }
      case "say": {
        const line = `line ${++this.#lines}`
        const exit = await cluster.ask(id, (rooms) => rooms.client(type, name).Say({ line }))
        this.log.push(`  ${Exit.isSuccess(exit) ? line : String(exit.cause)}`)
        if (Exit.isSuccess(exit)) {
          assert.notStrictEqual(known.exists, false, `${name} answers, and had ended`)
          known.exists = true
          known.lines.push(line)
        } else if (/NotRegistered/.test(String(exit.cause))) {
          assert.notStrictEqual(known.exists, true, `${name} is lost`)
          known.exists = false
        }
        return
      }
      case "unregister": {
        const exit = await cluster.ask(id, (rooms) => rooms.unregister(name))
        const failure = failureOf(exit)
        this.log.push(`  ${failure ?? "ended"}`)
        if (Exit.isSuccess(exit) || failure === "NotRegistered") Object.assign(known, { exists: false, lines: [] })
        else if (known.exists === true) known.exists = undefined
        return
      }
      case "wait":
        return cluster.pass(this.pick([10, 500, 3000]))
      case "crash":
      case "leave":
        if (cluster.world.running.length < 3) return
        if (what === "crash") cluster.world.crash(id)
        else await cluster.leave(id)
        await cluster.pass(this.pick([10, 4000]))
        return startLater(cluster, this.aheadMs, id)
      case "split": {
        if (cluster.world.running.length < 3) return
        await cluster.part([id], NODES.filter((one) => one !== id))
        await this.#sayOnBoth(cluster, id, name, type)
        await cluster.heal()
        // conflicts are resolved
        return cluster.pass(10_000)
      }
    }
  }

  async #sayOnBoth(cluster: RoomCluster, id: string, name: string, type: typeof Room): Promise<void> {
    const known = this.#known.get(name)!
    for (const side of [id, NODES.find((one) => one !== id)!]) {
      const line = `line ${++this.#lines}`
      const exit = await cluster.ask(side, (rooms) => rooms.client(type, name).Say({ line }))
      this.log.push(`  ${side} ${Exit.isSuccess(exit) ? line : String(exit.cause)}`)
      if (Exit.isSuccess(exit)) known.lines.push(line)
    }
  }

  async check(cluster: RoomCluster): Promise<void> {
    for (const [name, { exists, lines }] of this.#known) {
      const id = this.pick(cluster.world.running).id
      const exit = await cluster.ask(id, (rooms) => rooms.client(typeOf(name), name).Lines())
      const text = Exit.isSuccess(exit) ? exit.value.join() : String(exit.cause)
      this.log.push(`  check ${name}: ${text}`)
      if (exists === true) {
        assert.isTrue(Exit.isSuccess(exit), `${name}: ${text}`)
        if (Exit.isSuccess(exit)) assert.includeMembers([...exit.value], lines, name)
      }
      if (exists === false) assert.match(text, /NotRegistered/, name)
    }
  }
}

const SEEDS = Number(process.env["SWORM_SEEDS"] ?? 6)
const FROM = Number(process.env["SWORM_FROM"] ?? 1)

describe("in random histories of operations and faults", { timeout: TIMEOUT_MS }, () => {
  it.each(Array.from({ length: SEEDS }, (_, at) => FROM + at))(
    "durable processes keep their acknowledged changes, and deleted ones stay deleted (seed %i)",
    async (seed) => {
      const stores = new Stores(seed)
      const history = new History(seed)
      try {
        for (let round = 0; round < 3; round++) {
          const cluster = clusterOn(stores, { seed: seed * 10 + round })
          history.aheadMs = round * 3_600_000
          await startLater(cluster, history.aheadMs, ...NODES)
          history.log.push(`--- round ${round}`)
          await history.check(cluster)
          for (let step = 0; step < 25; step++) await history.step(cluster)
          crashAll(cluster)
        }
      } catch (error) {
        console.error(history.log.slice(-60).join("\n"))
        throw error
      }
    }
  )
})
