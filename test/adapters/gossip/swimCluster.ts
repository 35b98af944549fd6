/** The membership of several nodes on links that are cut and healed. Frames of different links overtake each other. */
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { isGone } from "../../../src/protocol/rules/members.ts"
import { Swim, type SwimConfig, type SwimMessage, type SwimOutput } from "../../../adapters/gossip/swim/swim.ts"

const REDIAL_MS = 1000
/** Minimum time for which a node is dead before it is evicted early. */
const FORGET_MS = 20_000

export class SwimCluster {
  readonly swims: ReadonlyMap<string, Swim>
  /** Evicted nodes that were told to rejoin, in order. */
  readonly returned: Array<string> = []
  /** Whether all nodes rejoined at once, so that none was left to learn from. */
  isLost = false
  readonly #config: SwimConfig
  readonly #random: () => number
  readonly #cut = new Set<string>()
  /** Messages in flight, by link. */
  readonly #links = new Map<string, Array<SwimMessage>>()
  now = 0

  constructor(ids: ReadonlyArray<string>, config: SwimConfig, seed: number) {
    this.#config = config
    this.#random = seededRandom(seed)
    this.swims = new Map(ids.map((id, at) => {
      const self = { id, boot: 1, incarnation: 0, status: "alive", address: "", synced: true, labels: {} } as const
      return [id, new Swim(self, config, seededRandom(100 * seed + at))] as const
    }))
  }

  /** Each side sees itself only. */
  part(...sides: ReadonlyArray<ReadonlyArray<string>>): void {
    this.#cut.clear()
    for (const side of sides) {
      for (const a of side) {
        for (const b of this.swims.keys()) if (!side.includes(b)) this.#cut.add(`${a}>${b}`).add(`${b}>${a}`)
      }
    }
  }

  cut(a: string, b: string): void {
    this.#cut.add(`${a}>${b}`).add(`${b}>${a}`)
  }

  heal(): void {
    this.#cut.clear()
  }

  run(millis: number): void {
    for (const end = this.now + millis; this.now < end; this.now += this.#config.probeTimeoutMs / 2) {
      if (this.now % REDIAL_MS < this.#config.probeTimeoutMs / 2) {
        this.#dial()
        for (const [id, swim] of this.swims) this.#catchUp(id, swim)
      }
      for (const [id, swim] of this.swims) this.#perform(id, swim.tick(this.now))
      this.#deliver()
      if ([...this.swims.values()].every(({ self }) => !self.synced)) this.isLost = true
    }
  }

  forgetLongestDead(id: string): string | undefined {
    const swim = this.swims.get(id)!
    const longest = swim.roster.longestDead(FORGET_MS, this.now)
    if (longest !== undefined) this.#perform(id, swim.evict(longest, this.now))
    return longest?.id
  }

  /** Members that each node considers alive. */
  seen(): ReadonlyArray<string> {
    return [...this.swims.values()].map((swim) => swim.roster.present().map(({ id }) => id).sort().join(""))
  }

  /** Lets a rejoining node learn from a member that has stayed, or form the cluster if there is none. */
  #catchUp(id: string, swim: Swim): void {
    const others = swim.roster.present().filter((member) => member.id !== id)
    if (swim.self.synced || !others.every((other) => other.synced || other.id > id)) return
    this.#perform(id, swim.announce({ synced: true }))
  }

  #dial(): void {
    for (const a of this.swims.keys()) {
      for (const b of this.swims.keys()) {
        if (a >= b || this.#links.has(`${a}>${b}`) || this.#cut.has(`${a}>${b}`)) continue
        for (const [from, to] of [[a, b], [b, a]] as const) this.#links.set(`${from}>${to}`, [])
        for (const [from, to] of [[a, b], [b, a]] as const) this.#perform(from, this.swims.get(from)!.linkUp(to))
      }
    }
  }

  #close(a: string, b: string): void {
    this.#links.delete(`${a}>${b}`)
    this.#links.delete(`${b}>${a}`)
  }

  #perform(id: string, outputs: ReadonlyArray<SwimOutput>): void {
    for (const output of outputs) {
      if (output._tag === "Send") this.#links.get(`${id}>${output.to}`)?.push(output.message)
      if (output._tag === "Forgotten") this.returned.push(id)
      if (output._tag === "Changed" && isGone(output.member.status)) this.#close(id, output.member.id)
    }
  }

  #deliver(): void {
    while (true) {
      const busy = [...this.#links].filter(([, frames]) => frames.length > 0)
      const [link, frames] = busy[Math.floor(this.#random() * busy.length)] ?? []
      if (link === undefined) return
      const message = frames!.shift()!
      const [from, to] = link.split(">") as [string, string]
      if (!this.#cut.has(link)) this.#perform(to, this.swims.get(to)!.receive(from, message, this.now))
    }
  }
}
