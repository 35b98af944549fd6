/** A page runs the real client on a machine of its own, and records what the client shows. */
import { Cause, Effect, Exit, type Fiber, Stream } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { Simulation } from "@sworm/sworm/testing"
import { CurrentPlatform } from "../../../adapters/remote/platform.ts"
import { Machine } from "../../../src/testing/simulation/Machine.ts"
import type { Dice } from "../../support/faultScripts.ts"
import { type History, type PageRecord, type Period, userOf, type ViewRecord } from "./history.ts"
import { PageNetwork } from "./network.ts"
import type { ClientKind, PageAction, Say } from "./plan.ts"
import { NAME, type Program, RECHECK_MS, type Services } from "./program.ts"

/** The caller of a handler that hangs gives up after this time. */
const GIVE_UP_MS = 300
const SLOW_WRITE_MS = 2000
const LOGIN_OVERLAP_MS = 1000

export interface Surroundings {
  readonly world: Simulation.World<Services, unknown>
  readonly program: Program
  readonly history: History
  readonly dice: Dice
}

type Client = Remote.EffectClient<Program["declared"]["HallApi"]>
type Joined = Effect.Success<ReturnType<Client["join"]>>

const nameOf = (error: unknown): string => {
  const { _tag, reason } = Object(error) as { readonly _tag?: string; readonly reason?: string }
  return reason ?? _tag ?? String(error)
}

export class Page {
  readonly record: PageRecord
  readonly network: PageNetwork
  readonly #around: Surroundings
  readonly #machine: Machine
  #fiber: Fiber.Fiber<unknown, unknown> | undefined
  #joined: Joined | undefined
  #client: Client | undefined
  #logins = 0
  #requests = 0
  #posts = 0

  constructor(around: Surroundings, client: ClientKind) {
    const { dice, history, world: { timeline } } = this.#around = around
    const id = history.pages.length
    this.record = {
      id,
      client,
      user: userOf(id, 0),
      visits: [history.nowMs],
      views: [],
      admissions: [],
      arrivals: new Set(),
      posts: [],
      lastingWires: { now: 0, peak: 0 },
      status: "open",
      updates: [],
      shownPeers: new Map(),
      moods: [],
      troubles: [],
      absences: [],
      peers: {}
    }
    this.#machine = new Machine(`page ${id}`, timeline, dice.below(2 ** 31))
    this.network = new PageNetwork(around, this.record, this.#machine)
    history.pages.push(this.record)
    timeline.machines.push(this.#machine)
    this.#machine.soon(() => {
      this.#fiber = Effect.runForkWith(this.#machine.context)(Effect.scoped(this.#show()))
      this.#fiber.addObserver((exit) => this.#end(exit))
    })
  }

  get isOpen(): boolean {
    return this.record.status === "open"
  }

  get #login(): string {
    return `${this.record.user}:${this.#logins}`
  }

  get #visit(): number {
    return this.record.visits.length - 1
  }

  #note(text: string): void {
    this.#around.history.note(`page ${this.record.id} ${text}`)
  }

  #trouble(forMs: number): Period {
    const { nowMs } = this.#around.history
    this.record.troubles.push({ fromMs: nowMs, toMs: nowMs + forMs })
    return this.record.troubles.at(-1)!
  }

  #connect() {
    const { network, record: { client, id } } = this
    const [isPage, hasCookie] = [client !== "script", client.endsWith("cookie")]
    const browserHeaders = () => ({
      ...isPage && { host: "server.test", origin: "http://server.test" },
      ...hasCookie && { cookie: `login=${this.#login}` }
    })
    return Remote.connect(this.#around.program.declared.HallApi, {
      url: "http://server.test/",
      protocol: client.startsWith("http") ? "http" : "websocket",
      webSocket: () => network.openSocket(browserHeaders()),
      headers: Effect.sync(() => ({
        page: `${id}`,
        request: `${this.#requests++}`,
        ...!hasCookie && { authorization: this.#login }
      })),
      connectTimeout: "1 hour"
    }).pipe(Effect.provideService(CurrentPlatform, {
      isPage: () => isPage,
      fetch: (url, init) => network.fetch(url, init, browserHeaders())
    }))
  }

  #show() {
    return Effect.gen({ self: this }, function* () {
      const { history } = this.#around
      const { record } = this
      const client = this.#client = yield* this.#connect()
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
    this.record.endedMs = this.#trouble(Infinity).fromMs
  }

  #withClient(afterMs: number, use: (client: Client) => Effect.Effect<unknown, unknown>): void {
    this.#machine.later(afterMs, () => {
      if (this.isOpen && this.#client !== undefined) Effect.runForkWith(this.#machine.context)(use(this.#client))
    })
  }

  #follow(client: Client, lastsMs: number): Effect.Effect<unknown, unknown> {
    const { history, program } = this.#around
    const view: ViewRecord = { fromMs: history.nowMs, toMs: Infinity }
    const id = this.record.views.push(view) - 1
    return Stream.runForEach(client.follow(program.declared.Latest, NAME), (change) =>
      Effect.sync(() => {
        view.change = change
        view.firstValueMs ??= history.nowMs
        this.#note(`shows change ${change} in view ${id}`)
      })).pipe(
        Effect.timeoutOption(lastsMs),
        Effect.onExit((exit) =>
          Effect.sync(() => {
            view.toMs = history.nowMs
            if (Exit.isFailure(exit) && !Cause.hasInterruptsOnly(exit.cause)) {
              view.error = nameOf(Cause.squash(exit.cause))
            }
            this.#note(`ends view ${id} with ${view.error}`)
          })
        )
      )
  }

  #post(client: Client): Effect.Effect<unknown, unknown> {
    const { id: page } = this.record
    return client(NAME).Post({ page, visit: this.#visit, key: `${page} ${this.#posts++}` })
  }

  /** Changes the user between two calls, each of which must run as its own user or not at all. */
  #reconnect(client: Client, revokesLogin: boolean): Effect.Effect<unknown, unknown> {
    const { record } = this
    if (record.revokedMs !== undefined) return Effect.void
    Effect.runForkWith(this.#machine.context)(this.#post(client))
    if (revokesLogin) this.#around.program.revokedLogins.add(this.#login)
    // The request that leaves the room may be lost or denied, so the previous connection may close as "Lost".
    record.visits.push(this.#trouble(0).fromMs)
    record.user = userOf(record.id, this.#visit)
    this.#note(`reconnects as ${record.user}`)
    Remote.reconnect(client)
    return this.#post(client)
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
    const { wires } = this.network
    const afterwards = (undo: () => void): void => void timeline.at(record.troubles.at(-1)!.toMs, undo)
    this.#note(JSON.stringify(action))
    if ("forMs" in action) this.#trouble(action.forMs)
    switch (action.kind) {
      case "say":
        return this.#say(action)
      case "mood":
        return this.#run(({ setPresence }) => {
          const mood = 100 * record.id + record.moods.length
          record.moods.push({ mood, visit: this.#visit })
          return setPresence({ mood })
        })
      case "post":
        return this.#withClient(0, (client) => this.#post(client))
      case "reconnect":
        return this.#withClient(0, (client) => this.#reconnect(client, action.revokesLogin))
      case "follow":
        for (let index = 0; index < action.views; index++) {
          this.#withClient(index * action.gapMs, (client) => this.#follow(client, action.lastsMs ?? Infinity))
        }
        return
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
        return wires.forEach(dice.chance(0.3) ? (wire) => wire.silence() : (wire) => wire.break())
      case "revokeLogin":
        record.revokedMs ??= this.#trouble(Infinity).fromMs
        return void program.revokedLogins.add(this.#login)
      case "renewLogin":
      case "switchUser": {
        if (record.revokedMs !== undefined) return
        const old = this.#login
        this.#logins++
        if (action.kind === "switchUser") record.user += "'"
        // The old login expires later, as a token does. The next recheck then makes the page join again.
        this.#trouble(LOGIN_OVERLAP_MS + RECHECK_MS)
        return void timeline.at(history.nowMs + LOGIN_OVERLAP_MS, () => program.revokedLogins.add(old))
      }
      case "offline":
        this.network.offlineUntilMs = history.nowMs + action.forMs
        return wires.forEach((wire) => wire.break())
      case "silence":
        return wires.forEach((wire) => wire.silence())
      case "slow":
        for (const wire of wires) wire.writeMs = SLOW_WRITE_MS
        return afterwards(() => {
          for (const wire of wires) {
            wire.writeMs = 0
            // The page stays slow until the writes that have queued up meanwhile have arrived.
            this.#trouble(wire.backlogMs)
          }
        })
      case "suspend":
        this.#machine.hold(true)
        return afterwards(() => this.#machine.hold(false))
    }
  }
}
