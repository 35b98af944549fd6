/** Starts and drives nodes of `library.ts`. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { fileURLToPath } from "node:url"
import type { Runtime } from "../../../scripts/runtimes.ts"
import { type CommandFailed, type NodeGone, same, seeEachOther, start, type TestNode, waitUntil } from "../harness.ts"
import { freeAddress, isolate, type Network } from "../proxy.ts"
import { type Ran, sworm } from "../../adapters/observe/command.ts"
import { TOKEN } from "../../support/secrets.ts"
import { becomes } from "../wait.ts"
import type { Commands, Settings } from "./library.ts"

export interface Library extends TestNode<Commands> {
  /** Runs the command `sworm` against this node. */
  readonly sworm: (...args: ReadonlyArray<string>) => Effect.Effect<Ran>
}

export interface LibraryOptions extends Omit<Settings, "setup"> {
  readonly setup?: Settings["setup"]
  readonly runtime?: Runtime
  /** Makes the node use gossip, and join these nodes. */
  readonly beside?: ReadonlyArray<Library>
  /** Makes the other nodes reach this node through a proxy. */
  readonly network?: Network
}

const program = fileURLToPath(new URL("library.ts", import.meta.url))

export const startLibrary = Effect.fnUntraced(function* (id: string, options: LibraryOptions) {
  const { beside, network, runtime = same, ...settings } = options
  const observe = { listen: yield* freeAddress, token: TOKEN }
  const gossip = beside && { listen: "127.0.0.1:0", peers: beside.map((other) => other.address()) }
  const setup = { observe, ...gossip, ...network?.optionsOf(id), ...settings.setup }
  const args = ["--settings", JSON.stringify({ ...settings, setup })]
  const node = yield* start(runtime, { id }, { program, args })
  const library: Library = { ...node as unknown as TestNode<Commands>, sworm: (...args) => sworm(observe.listen, args) }
  return library
})

/** Returns the reason of the error with which a command fails, or its tag if it has none. */
export const failureOf = <A>(command: Effect.Effect<A, CommandFailed | NodeGone>): Effect.Effect<string, A> =>
  Effect.map(
    Effect.flip(command),
    (failed) => failed._tag === "CommandFailed" ? failed.error.reason ?? failed.error.tag : failed.message
  )

/** Waits until these nodes see exactly each other as live members and as hosts. */
export const formCluster = (nodes: ReadonlyArray<Library>) => seeEachOther(nodes as unknown as ReadonlyArray<TestNode>)

/** Starts a cluster on gossip. `optionsOf` returns the options of each node. */
export const startCluster = Effect.fnUntraced(
  function* <const Ids extends ReadonlyArray<string>>(ids: Ids, optionsOf: (id: Ids[number]) => LibraryOptions) {
    const nodes: Array<Library> = []
    for (const id of ids) nodes.push(yield* startLibrary(id, { ...optionsOf(id), beside: nodes }))
    yield* formCluster(nodes)
    return nodes as unknown as { readonly [At in keyof Ids]: Library }
  }
)

export const seesStatus = (node: Library, id: string, status: "dead" | "left") =>
  becomes(
    `"${node.id}" sees "${id}" as ${status}`,
    Effect.map(node.ask("membership", undefined), (members) => members.find((member) => member.id === id)?.status),
    status
  )

export const seesEviction = (node: Library, id: string) =>
  waitUntil(
    `"${node.id}" has evicted "${id}"`,
    Effect.map(node.ask("evictedIds", undefined), (ids) => ids.includes(id))
  )

/** Waits until the node has logged a warning that matches, and returns that warning. */
export const hasLogged = (node: Library, pattern: RegExp) =>
  waitUntil(`"${node.id}" has logged ${pattern}`, () => node.warnings().find((line) => pattern.test(line)))

/** Runs `sworm`, checks that the command has succeeded, and returns its output. */
export const outputOf = (node: Library, ...args: ReadonlyArray<string>): Effect.Effect<string> =>
  Effect.map(node.sworm(...args), ({ code, err, out }) => {
    assert.strictEqual(code, 0, `sworm ${args.join(" ")}: ${out}${err}`)
    return out
  })

/** Waits until the node sees a member as dead, and evicts that member with `sworm forget`. */
export const forget = (node: Library, id: string, ...flags: ReadonlyArray<string>) =>
  Effect.andThen(seesStatus(node, id, "dead"), outputOf(node, "forget", id, ...flags))

/** A quarantine normally takes five crashes. */
const MAX_CRASHES = 7

/** Starts a node again whenever it dies, as an orchestrator would, and returns the first node that logs a quarantine. */
export const restartUntilQuarantine = Effect.fnUntraced(function* (id: string, options: LibraryOptions) {
  for (let crashes = 0; crashes < MAX_CRASHES; crashes++) {
    const survivor = yield* startLibrary(id, options).pipe(
      Effect.flatMap((node) =>
        Effect.raceFirst(Effect.as(hasLogged(node, /is in quarantine/), node), Effect.as(node.ended, undefined))
      ),
      Effect.catchTag("NodeGone", (gone) => gone.message.includes("SIGKILL") ? Effect.undefined : Effect.fail(gone))
    )
    if (survivor !== undefined) return survivor
  }
  return assert.fail(`"${id}" has died ${MAX_CRASHES} times without a quarantine`)
})

/** Drops everything between one node and the others, in both directions. */
export const cutOff = (network: Network, id: string, others: ReadonlyArray<string>): void =>
  isolate(network, id, others, { says: "drop", hears: "drop" })

/** Publishes lines while the publisher can't connect to the holder, and then lets the two nodes connect. */
export const publishWhileDisconnected = Effect.fnUntraced(
  function* (network: Network, publisher: Library, holder: Library, lines: ReadonlyArray<string>) {
    cutOff(network, publisher.id, [holder.id])
    network.reset()
    yield* hasNoConnection(publisher, holder.id)
    assert.deepStrictEqual(yield* publisher.ask("publish", lines), lines.map(() => 1))
    network.heal()
  }
)

export const hasNoConnection = (node: Library, id: string) =>
  waitUntil(
    `"${node.id}" has no connection to "${id}"`,
    Effect.map(node.ask("peers", undefined), (ids) => !ids.includes(id))
  )

/** Registers a book, adds it to the readers, and waits until the publisher knows that. */
export const addReader = Effect.fnUntraced(function* (node: Library, name: string, publisher: Library) {
  assert.strictEqual(yield* node.ask("register", { name }), name.split("@")[1])
  yield* node.ask("subscribe", name)
  yield* becomes(`"${publisher.id}" knows the reader`, publisher.ask("readers", undefined), [name])
})

/** Waits until the node has handled exactly these lines of `Note`, in this order. This check sends nothing between nodes. */
export const hasNoted = (node: Library, lines: ReadonlyArray<string>) =>
  becomes(`"${node.id}" has noted the lines`, node.ask("notedLines", undefined), [...lines])

/** Waits until `run` has begun once on the node for each of these names, and for no other name. This check wakes no process. */
export const hasBegunRuns = (node: Library, names: ReadonlyArray<string>) =>
  becomes(
    `the runs have begun on "${node.id}"`,
    Effect.map(node.ask("begunRuns", undefined), (begun) => begun.toSorted()),
    names.toSorted()
  )
