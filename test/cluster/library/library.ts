/** A node with `Setup` and one sworm of `books.ts`, which a test drives. `libraries.ts` starts it. */
import { Effect, Layer, Option, Stream } from "effect"
import { parseArgs } from "node:util"
import { Discovery, Handoff, Membership, Supervisor, type Sworm, Transport } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Setup from "@sworm/sworm/setup"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { Author, begunRuns, Book, Durable, Feed, hostLayers, Majority, notedLines, Plain, Replicated } from "./books.ts"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "../commands.ts"

const sworms = { Durable, Majority, Plain }
const types = { Author, Book, Feed, Replicated }

export interface Settings {
  readonly sworm: keyof typeof sworms
  /** A client is a member that doesn't host the sworm. Default `"host"`. */
  readonly role?: "host" | "client" | "visitor"
  readonly lethalFeed?: string
  readonly setup: Partial<Omit<Setup.SetupOptions, "peers">> & { readonly peers?: ReadonlyArray<string> }
}

const { values } = parseArgs({ options: { id: { type: "string" }, settings: { type: "string" } } })
const { lethalFeed, role = "host", setup, sworm } = JSON.parse(values.settings!) as Settings
const { database, ...options } = { ...setup, id: values.id }

const Backend: Layer.Layer<Setup.SetupServices, unknown> = role === "visitor"
  ? Layer.provideMerge(
    Gossip.layer({ preset: "wan", callTimeout: "20 seconds" }),
    WebSocketTransport.layer({ id: options.id, visitor: true, discovery: Discovery.seeds(options.peers!) })
  )
  : database === undefined
  ? Setup.layerWithoutDatabase(options)
  : Setup.layer({ ...options, database })

// All types have the messages of `Book`, so the commands use the types of one sworm for all three.
const Books = sworms[sworm] as typeof Durable
const BooksLayer = role === "host" ? hostLayers(lethalFeed)[sworm] : Books.layerClient

/** Identifies a process. The default type is `Book`. */
export interface Title {
  readonly name: string
  readonly type?: keyof typeof types
}

const main = Effect.gen(function* () {
  const [membership, handoff, books] = [yield* Membership.Membership, yield* Handoff.Handoff, yield* Books]
  const transport = yield* Effect.serviceOption(Transport.Transport)
  const typeOf = ({ type = "Book" }: Title) => types[type] as typeof Book
  const book = (title: Title) => books.client(typeOf(title), title.name)
  const evictedIds: Array<string> = []
  yield* Effect.forkChild(Stream.runForEach(
    (yield* Supervisor.Supervisor).events,
    (event) => Effect.sync(() => event._tag === "Forgotten" && evictedIds.push(event.node))
  ))
  const commands = serve({
    // `seeEachOther` needs these two commands.
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(books.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    /** Returns the ids of the nodes to which this node is connected, directly or through a relay. */
    peers: () => Effect.sync(() => Option.getOrThrow(transport).peers().map(({ id }) => id).sort()),
    evictedIds: () => Effect.succeed(evictedIds),
    begunRuns: () => Effect.succeed(begunRuns),
    notedLines: () => Effect.succeed(notedLines),

    register: (title: Title) => Effect.map(books.register(title.name, typeOf(title), {}), ({ node }) => node),
    append: ({ bytes = 0, line, ...title }: Title & { readonly line: string; readonly bytes?: number }) =>
      book(title).Append({ line, bytes }),
    remind: ({ inMs, line, ...title }: Title & { readonly line: string; readonly inMs: number }) =>
      book(title).Remind({ line, inMs }),
    read: (title: Title) => book(title).Read(),
    send: ({ from, ...send }: { readonly from: string; readonly to: string; readonly lines: ReadonlyArray<string> }) =>
      books.ensure(Author, from, {}).Send(send),
    move: ({ name, to }: { readonly name: string; readonly to: string }) => handoff.move(sworm, name, to),

    subscribe: (name: string) => books.join("readers", name),
    readers: () => Effect.map(books.running().members("readers"), (refs) => refs.map(({ name }) => name)),
    /** Publishes each line to the readers, and returns the numbers of recipients. */
    publish: (lines: ReadonlyArray<string>) =>
      Effect.forEach(lines, (line) => books.publish(Book, "readers", "Note", { line }))
  })
  // The harness takes a node for ready once it reports an address, but a visitor listens on none.
  const self = Effect.map(membership.self, (member) => ({ ...member, address: member.address || "none" }))
  return yield* Effect.provideService(commands, Membership.Membership, { ...membership, self })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

const App = Layer.provideMerge(BooksLayer as Layer.Layer<Durable, unknown, Sworm.Backend>, Backend)
runUntilStopped(Effect.provide(main, Layer.provideMerge(App, Quiet)))
