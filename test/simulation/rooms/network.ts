/** The open sockets and HTTP requests of one page, and their faults. */
import type { Simulation } from "@sworm/sworm/testing"
import { SimulatedFetch } from "./fetches.ts"
import type { PageRecord } from "./history.ts"
import type { Surroundings } from "./page.ts"
import { SimulatedSocket } from "./sockets.ts"
import type { Wire, WireEnds } from "./wire.ts"

const WELCOME = /\{"id":\d+,"seq":/

/** The client never sends the fields that belong to the server, so a page adds them to its messages. */
const forgePresence = (text: string): string => text.replace('"mood":', '"user":"forged","role":"forged","mood":')

export class PageNetwork {
  offlineUntilMs = 0
  readonly #around: Surroundings
  readonly #record: PageRecord
  readonly #machine: Simulation.Machine
  #wires: Array<Wire> = []
  /** The ends of the wire that has carried the latest request to join. */
  #joinEnds: WireEnds | undefined

  constructor(around: Surroundings, record: PageRecord, machine: Simulation.Machine) {
    this.#around = around
    this.#record = record
    this.#machine = machine
  }

  get wires(): ReadonlyArray<Wire> {
    return this.#wires = this.#wires.filter(({ isClosed }) => !isClosed)
  }

  openSocket(headers: WireEnds["headers"]): SimulatedSocket {
    return this.#add(new SimulatedSocket(this.#endsOf("a socket", headers)))
  }

  fetch(url: string, init: RequestInit, headers: WireEnds["headers"]): Promise<Response> {
    return this.#add(new SimulatedFetch(this.#endsOf(`${init.method} ${url}`, headers), url, init)).response
  }

  /** Ends the wires whose nodes have died. The page notices that immediately, or only by the silence. */
  checkServers(): void {
    for (const wire of this.wires.filter(({ server }) => server?.isDead)) {
      if (this.#around.dice.chance(0.3)) wire.silence()
      wire.break()
    }
  }

  #add<W extends Wire>(wire: W): W {
    this.#wires.push(wire)
    return wire
  }

  #endsOf(what: string, headers: WireEnds["headers"]): WireEnds {
    const { dice, history, world } = this.#around
    const { absences, id } = this.#record
    const node = history.nowMs < this.offlineUntilMs ? undefined : dice.pick(world.ready)
    const remark = (text: string): void => history.trace.remark(history.nowMs, `page ${id} ${text.trim()}`)
    const beginAbsence = (): void => {
      if (absences.at(-1)?.toMs !== Infinity) absences.push({ fromMs: history.nowMs, toMs: Infinity })
    }
    history.note(`page ${id} opens ${what} to ${node?.id}`)
    const ends: WireEnds = {
      timeline: world.timeline,
      page: this.#machine,
      node,
      latencyMs: dice.pick([1, 5, 40]),
      headers,
      onSend: (text) => {
        if (history.trace.isVerbose && text.includes('"Request"')) remark(`sends ${text}`)
        if (text.includes('"tag":"join"')) {
          this.#joinEnds = ends
          beginAbsence()
        }
        this.#countLasting()
        return forgePresence(text)
      },
      onDelivery: (text) => {
        if (history.trace.isVerbose && text.includes('"Failure"')) remark(`receives ${text}`)
        // A welcome that was under way when its server died gives the page no working stream.
        if (this.#joinEnds === ends && WELCOME.test(text) && !node!.machine.isDead) {
          absences.at(-1)!.toMs = history.nowMs
        }
      },
      onClose: () => {
        this.#countLasting()
        if (this.#joinEnds !== ends) return
        this.#joinEnds = undefined
        beginAbsence()
      }
    }
    return ends
  }

  #countLasting(): void {
    const { lastingWires } = this.#record
    lastingWires.now = this.wires.filter((wire) => !(wire instanceof SimulatedFetch) || wire.isSubscription).length
    lastingWires.peak = Math.max(lastingWires.peak, lastingWires.now)
  }
}
