/** A page runs the real client on a machine of its own, and records what the client shows. */
import { Cause, Effect, Exit, type Fiber, Stream } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { Simulation } from "@sworm/sworm/testing"
import type { History, PageRecord, Period } from "./history.ts"
import type { PageAction, Say } from "./plan.ts"
import { NAME, type Program, RECHECK_MS, type Services } from "./program.ts"
import { SimulatedSocket } from "./sockets.ts"

/** The caller of a handler that hangs gives up after this time. */
const GIVE_UP_MS = 300
const SLOW_WRITE_MS = 2000
const WELCOME = /\{"id":\d+,"seq":/
const LOGIN_OVERLAP_MS = 1000

export interface Surroundings {
  readonly world: Simulation.World<Services, unknown>
  readonly program: Program
  readonly history: History
  readonly dice: Simulation.Dice
}

type Joined = Effect.Success<ReturnType<Remote.EffectClient<Program["declared"]["HallApi"]>["join"]>>

/** The client never sends the fields that belong to the server, so a page adds them to its messages. */
const forgePresence = (text: string): string => text.replace('"mood":', '"user":"forged","role":"forged","mood":')

const nameOf = (error: unknown): string => {
  const { _tag, reason } = Object(error) as { readonly _tag?: string; readonly reason?: string }
  return reason ?? _tag ?? String(error)
}

export class Page {
  readonly record: PageRecord
  readonly #around: Surroundings
  readonly #machine: Simulation.Machine
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  #joined: Joined | undefined
  #socket: SimulatedSocket | undefined
  #logins = 0
  #offlineUntilMs = 0

  constructor(around: Surroundings) {
    const { dice, history, world: { timeline } } = this.#around = around
    const id = history.pages.length
    const user = `user${id}`
    this.record = {
      id,
      user,
      status: "open",
      updates: [],
      shownPeers: new Map(),
      moods: [],
      troubles: [],
      absences: [],
      peers: {}
    }
    this.#machine = new Simulation.Machine(`page ${id}`, timeline, dice.below(2 ** 31))
    history.pages.push(this.record)
    timeline.machines.push(this.#machine)
    this.#machine.soon(() => {
      this.#fiber = Effect.runForkWith(this.#machine.context)(Effect.scoped(this.#visit()))
      this.#fiber.addObserver((exit) => this.#end(exit))
    })
  }

  get isOpen(): boolean {
    return this.record.status === "open"
  }

  get #login(): string {
    return `${this.record.user}:${this.#logins}`
  }

  #note(text: string): void {
    this.#around.history.note(`page ${this.record.id} ${text}`)
  }

  #trouble(forMs: number): Period {
    const { nowMs } = this.#around.history
    this.record.troubles.push({ fromMs: nowMs, toMs: nowMs + forMs })
    return this.record.troubles.at(-1)!
  }

  #visit() {
    return Effect.gen({ self: this }, function* () {
      const { history, program } = this.#around
      const { record } = this
      const client = yield* Remote.connect(program.declared.HallApi, {
        url: "http://server.test/",
        protocol: "websocket",
        webSocket: () => this.#openSocket(),
        headers: Effect.sync(() => ({ authorization: this.#login })),
        connectTimeout: "1 hour"
      })
      const joined = this.#joined = yield* client.join(NAME, { page: record.id })
      const showPeers = ({ peers }: { readonly peers: PageRecord["peers"] }): void => {
        if (record.peers !== peers && history.trace.isVerbose) this.#remarkOn(peers)
        for (const [peer, presence] of Object.entries(record.peers = peers)) {
          record.shownPeers.set(JSON.stringify([peer, presence]), [Number(peer), presence])
        }
      }
      yield* Effect.forkScoped(Stream.runForEach(joined.values, (value) => Effect.sync(() => showPeers(value))))
      yield* Stream.runForEach(joined.updates, (update) =>
        Effect.sync(() => {
          const shown = update._tag === "Event" ? { change: update.event } : update.state
          record.updates.push({ ...shown, atMs: history.nowMs })
          this.#note(`gets ${update._tag} ${JSON.stringify(shown)}`)
        }))
    })
  }

  #remarkOn(peers: PageRecord["peers"]): void {
    const { history } = this.#around
    history.trace.remark(history.nowMs, `page ${this.record.id} shows ${JSON.stringify(peers)}`)
  }

  #end(exit: Exit.Exit<unknown, unknown>): void {
    if (!this.isOpen) return
    this.record.status = "ended"
    this.record.error = Exit.isSuccess(exit) ? "no error" : nameOf(Cause.squash(exit.cause))
    this.#note(`ends with ${this.record.error}`)
    this.#trouble(Infinity)
  }

  #openSocket(): SimulatedSocket {
    const { dice, history, world } = this.#around
    const node = history.nowMs < this.#offlineUntilMs ? undefined : dice.pick(world.ready)
    this.#note(`opens a socket to ${node?.id}`)
    return this.#socket = new SimulatedSocket({
      timeline: world.timeline,
      page: this.#machine,
      node,
      latencyMs: dice.pick([1, 5, 40]),
      rewrite: (text) => {
        if (text.includes('"tag":"join"')) this.#beginAbsence()
        return forgePresence(text)
      },
      onDelivery: (text) => {
        // A welcome that was under way when its server died gives the page no working socket.
        if (WELCOME.test(text) && node?.machine.isDead !== true) this.record.absences.at(-1)!.toMs = history.nowMs
      },
      onClose: () => this.#beginAbsence()
    })
  }

  #beginAbsence(): void {
    const { absences } = this.record
    if (absences.at(-1)?.toMs !== Infinity) absences.push({ fromMs: this.#around.history.nowMs, toMs: Infinity })
  }

  /** Ends the socket if its node has died. The page notices that immediately, or only by the silence. */
  checkServer(): void {
    if (this.#socket?.server?.isDead !== true) return
    if (this.#around.dice.chance(0.3)) this.#socket.silence()
    this.#socket.break()
    this.#socket = undefined
  }

  #run(use: (joined: Joined) => Effect.Effect<unknown, unknown>): void {
    const joined = this.#joined
    if (joined !== undefined) this.#machine.soon(() => void Effect.runForkWith(this.#machine.context)(use(joined)))
  }

  #say({ audience, ending, events }: Say): void {
    this.#run(({ call }) => {
      const said = call.Say({ audience, ending, events })
      return ending === "hangs" ? Effect.timeout(said, GIVE_UP_MS) : said
    })
  }

  act(action: PageAction): void {
    const { dice, history, program, world: { timeline } } = this.#around
    const { record } = this
    const socket = this.#socket
    const afterwards = (undo: () => void): void => void timeline.at(record.troubles.at(-1)!.toMs, undo)
    this.#note(JSON.stringify(action))
    if ("forMs" in action) this.#trouble(action.forMs)
    switch (action.kind) {
      case "say":
        return this.#say(action)
      case "mood":
        return this.#run(({ setPresence }) => {
          record.moods.push(100 * record.id + record.moods.length)
          return setPresence({ mood: record.moods.at(-1)! })
        })
      case "kick":
        return this.#run(({ call }) => call.Kick({ connection: Number(dice.pick(Object.keys(record.peers)) ?? 0) }))
      case "leave":
      case "reload":
        record.status = "left"
        this.#trouble(Infinity)
        return this.#machine.soon(() => this.#fiber!.interruptUnsafe())
      case "vanish":
        record.status = "vanished"
        this.#trouble(Infinity)
        this.#machine.die()
        return dice.chance(0.3) ? socket?.silence() : socket?.break()
      case "revokeLogin":
        record.revokedMs ??= this.#trouble(Infinity).fromMs
        return void program.revokedLogins.add(this.#login)
      case "renewLogin":
      case "switchUser": {
        if (record.revokedMs !== undefined) return
        const old = this.#login
        this.#logins++
        record.hasOldLogin = true
        if (action.kind === "switchUser") record.user += "'"
        // The old login expires later, as a token does. The next recheck then makes the page join again.
        this.#trouble(LOGIN_OVERLAP_MS + RECHECK_MS)
        return void timeline.at(history.nowMs + LOGIN_OVERLAP_MS, () => program.revokedLogins.add(old))
      }
      case "offline":
        this.#offlineUntilMs = history.nowMs + action.forMs
        return socket?.break()
      case "silence":
        return socket?.silence()
      case "slow":
        if (socket !== undefined) socket.writeMs = SLOW_WRITE_MS
        return afterwards(() => {
          if (socket === undefined) return
          socket.writeMs = 0
          // The page stays slow until the writes that have queued up meanwhile have arrived.
          this.#trouble(socket.backlogMs)
        })
      case "suspend":
        this.#machine.hold(true)
        return afterwards(() => this.#machine.hold(false))
    }
  }
}
