/** The clients of the endurance run. They use any node that is ready, and retry until they have a response. */
import { Effect, type Scope } from "effect"
import * as Y from "yjs"
import * as Remote from "@sworm/sworm/remote"
import * as Yjs from "@sworm/sworm/yjs"
import type { Dice } from "../../support/faultScripts.ts"
import type { Journal } from "../bank/journal.ts"
import type { ShopCommands } from "./commands.ts"
import type { Nodes, ShopNode } from "./nodes.ts"
import { ChatApi, DocApi, editsIn, RETENTION_MS, talliesIn } from "./shop.ts"
import { NONE, one, plus, type Tally } from "./tally.ts"

/** A client gives up while its idempotency key is still remembered, so that a slow machine causes no duplicate. */
const PATIENCE_MS = RETENTION_MS - 20_000
const PAUSE = "1 second"

export interface Guest {
  readonly say: (number: number) => Effect.Effect<void, Error>
  /** The lines that the guest has received, in its snapshot and as events. */
  readonly heard: Effect.Effect<Tally>
}

export interface Editor {
  /** Changes the editor's copy. Only the binding saves the change, and retries. */
  readonly edit: (number: number) => void
  /** The edits of all editors that this editor's copy has. */
  readonly seen: Effect.Effect<Tally>
}

export class Clients {
  retries = 0
  readonly #nodes: Nodes
  readonly #dice: Dice
  readonly #journal: Journal

  constructor(nodes: Nodes, dice: Dice, journal: Journal) {
    this.#nodes = nodes
    this.#dice = dice
    this.#journal = journal
  }

  ask<C extends keyof ShopCommands>(
    command: C,
    takes: ShopCommands[C]["takes"]
  ): Effect.Effect<ShopCommands[C]["answers"], Error> {
    const attempt = Effect.suspend(() => this.#anyNode().ask(command, takes))
    return this.#retrying(`${command} ${JSON.stringify(takes)}`, attempt)
  }

  /** Joins a room over a new WebSocket until the scope closes. */
  join(name: string): Effect.Effect<Guest, Error, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const chats = yield* Remote.connect(ChatApi, this.#connectionTo("/chats"))
      const room = yield* this.#retrying(`join ${name}`, chats.join(name))
      yield* room.setPresence({ isTyping: true })
      return {
        say: (number) => this.#retrying(`say ${number} in ${name}`, room.call.Say({ number })),
        heard: Effect.map(room.value, ({ state }) => state)
      }
    })
  }

  /** Binds a new copy of a document over a new WebSocket until the scope closes. */
  open(name: string): Effect.Effect<Editor, never, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const docs = yield* Effect.acquireRelease(
        Effect.sync(() => Remote.client(DocApi, this.#connectionTo("/docs"))),
        (docs) => Effect.promise(() => docs.close())
      )
      const doc = new Y.Doc()
      yield* Effect.acquireRelease(Effect.sync(() => Yjs.bind(docs, name, doc)), ({ close }) => Effect.promise(close))
      const [tallies, id] = [talliesIn(doc), `${doc.clientID}`]
      return {
        edit: (number) => void tallies.set(id, plus(tallies.get(id) ?? NONE, one(number))),
        seen: Effect.sync(() => editsIn(doc))
      }
    })
  }

  /** Each reconnection picks a node, as a load balancer does. */
  #connectionTo(path: string) {
    return {
      url: `${this.#anyNode().address()}${path}`,
      protocol: "websocket" as const,
      webSocket: (url: string) =>
        new WebSocket(Object.assign(new URL(url), { port: new URL(this.#anyNode().address()).port }))
    }
  }

  #anyNode(): ShopNode {
    return this.#dice.pick(this.#nodes.ready())
  }

  #retrying<A, E, R>(what: string, attempt: Effect.Effect<A, E, R>): Effect.Effect<A, Error, R> {
    return attempt.pipe(
      Effect.tapError((error) => {
        this.retries++
        this.#journal.note(`${what} is retried: ${error}`)
        return Effect.sleep(PAUSE)
      }),
      Effect.eventually,
      Effect.timeoutOrElse({ duration: PATIENCE_MS, orElse: () => Effect.fail(new Error(`${what} got no response`)) })
    )
  }
}

/** Reads a value repeatedly until it fits, and returns the last value even if the patience ends first. */
export const settled = <A, E>(
  read: Effect.Effect<A, E>,
  fits: (value: A) => boolean,
  seconds: number = PATIENCE_MS / 1000
): Effect.Effect<A, E> =>
  Effect.flatMap(
    read,
    (value) =>
      fits(value) || seconds <= 0 ? Effect.succeed(value) : Effect.delay(settled(read, fits, seconds - 2), "2 seconds")
  )
