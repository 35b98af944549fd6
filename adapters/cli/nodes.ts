/** The nodes of `sworm run`: starts each as a process, restarts it when it ends, and stops it. */
import { Deferred, Duration, Effect, FiberMap, type Scope } from "effect"
import { type ChildProcess, spawn } from "node:child_process"
import process from "node:process"
import { createInterface } from "node:readline"
import { leaveRequestOf } from "../internal/run/channel.ts"
import { formatAddress, parseAddress } from "../websocket/address.ts"
import type { EnvFiles } from "./envFiles.ts"
import { bad, faint, good } from "./output.ts"
import { askReady, awaitReady } from "./readiness.ts"
import { startWatchdog } from "./watchdog.ts"
import { parsePort, WebPorts } from "./webPorts.ts"
import { stdout } from "./writing.ts"
import { isAddress } from "./postgres.ts"

export interface NodesOptions {
  readonly program: string
  readonly args: ReadonlyArray<string>
  readonly nodes: number
  /** The first node's port for other nodes; the following nodes use the next ones. */
  readonly port: number
  /** The first node's port for `Observe.layer`. */
  readonly shownAt: number
}

/** How long a node may take to hand over its processes; then it is killed. */
const LEAVE_SECONDS = 60
const LEAVE_WITHIN = `${LEAVE_SECONDS} seconds` as const
export const READY_WITHIN = "60 seconds"
/** Time in which a node that is ready may still fail, for example because a port of its own is in use. */
const SETTLE = "100 millis"
const FAILING_LINE = /This node is not ready: no process starts/
/** A node that has run for this long was stable: its next restart is not delayed. */
const STABLE_MS = 30_000
const MIN_DELAY_MS = 500
const MAX_DELAY_MS = 30_000

/** The line that a node logs when it has joined its cluster or formed one. */
const READY_LINE = / is ready: (it joined a cluster|the first node of a new cluster)/
/** The line of a node that may yet be refused, although its port is open. */
const WAITING_LINE = /This node waits to see whether/
/** The runtimes' errors for a port that another program uses. */
const PORT_IN_USE_LINE = /EADDRINUSE|AddrInUse|address already in use|port \d+ in use/i

export interface RunningNode {
  readonly at: number
  readonly child: ChildProcess
  readonly askToLeave: () => void
  readonly startedMs: number
  readonly ended: Deferred.Deferred<void>
  /** Done when it logs that no process starts on it. */
  readonly failsStarts: Deferred.Deferred<void>
  /** When the node has logged that it is ready. */
  readyLoggedMs: number | undefined
  /** Whether it has logged that it waits for nodes of another backend. */
  hasWaited: boolean
  /** Whether it has logged that a port is in use. */
  hasPortConflict: boolean
  /** Whether the command waits for it to become ready. */
  isStarting: boolean
  isLeaving: boolean
}

/** Advice for a program that has ended because its port is in use. */
export const portAdvice = ({ hasPortConflict }: RunningNode): string =>
  hasPortConflict
    ? ". A port that it listens on is in use: give each node its own, for example 8080 + Number(process.env.SWORM_NUMBER)"
    : ""

export const log = (at: number, text: string): void => stdout.line(`${faint(`[${at + 1}]`)} ${text}`)

/** The positions of the nodes that get connections to the web port of position `at`: ready ones first, and of those its own. */
const candidates = (running: ReadonlyMap<number, RunningNode>, at: number): ReadonlyArray<number> => {
  const rank = (node: RunningNode): number => (node.isStarting ? 2 : 0) + (node.at === at ? 0 : 1)
  return [...running.values()].filter(({ isLeaving }) => !isLeaving).sort((a, b) => rank(a) - rank(b))
    .map((node) => node.at)
}

interface LocalNodesParts {
  readonly env: EnvFiles
  readonly webPorts: WebPorts
  readonly updateWatchdog: (pids: ReadonlyArray<number>) => void
  /** The fibers that restart nodes, by position. */
  readonly restarting: FiberMap.FiberMap<number>
  readonly running: Map<number, RunningNode>
}

export class LocalNodes {
  readonly #options: NodesOptions
  readonly #env: EnvFiles
  readonly #webPorts: WebPorts
  readonly #updateWatchdog: LocalNodesParts["updateWatchdog"]
  readonly #restarting: LocalNodesParts["restarting"]
  readonly #running: LocalNodesParts["running"]

  private constructor(options: NodesOptions, { env, restarting, running, updateWatchdog, webPorts }: LocalNodesParts) {
    this.#options = options
    this.#env = env
    this.#webPorts = webPorts
    this.#updateWatchdog = updateWatchdog
    this.#restarting = restarting
    this.#running = running
  }

  static readonly make = (options: NodesOptions, env: EnvFiles): Effect.Effect<LocalNodes, never, Scope.Scope> =>
    Effect.gen(function* () {
      const running = new Map<number, RunningNode>()
      return new LocalNodes(options, {
        env,
        running,
        webPorts: yield* WebPorts.make(options.nodes, (at) => candidates(running, at)),
        updateWatchdog: yield* startWatchdog(LEAVE_SECONDS),
        restarting: yield* FiberMap.make<number>()
      })
    })

  /** Keeps the ports from the current `PORT` on open, for the nodes that start after this. */
  readonly keepWebPorts: Effect.Effect<void> = Effect.suspend(() =>
    this.#webPorts.open(parsePort(this.#env.current("PORT")))
  )

  isRunning(at: number): boolean {
    return this.#running.has(at)
  }

  get areAllDown(): boolean {
    return this.#running.size === 0
  }

  /** Starts a process for the node at this position. */
  spawn(at: number): RunningNode {
    const { args, program } = this.#options
    const child = spawn(process.execPath, [...this.#env.runtimeArgs, program, ...args], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      env: {
        ...this.#env.inherited,
        ...this.#portVariable(at),
        SWORM_NUMBER: `${at + 1}`,
        SWORM_RUN_PID: `${process.pid}`,
        SWORM_LISTEN: this.#listenOf(at),
        ...this.#peerVariables(),
        SWORM_SHOWN_AT: this.#shownAtOf(at)
      }
    })
    const node: RunningNode = {
      at,
      child,
      askToLeave: leaveRequestOf(child),
      startedMs: performance.now(),
      ended: Deferred.makeUnsafe<void>(),
      failsStarts: Deferred.makeUnsafe<void>(),
      readyLoggedMs: undefined,
      hasWaited: false,
      hasPortConflict: false,
      isStarting: false,
      isLeaving: false
    }
    const end = (): void => {
      if (this.#running.get(at) === node) this.#running.delete(at)
      this.#onChange()
      Deferred.doneUnsafe(node.ended, Effect.void)
    }
    child.once("close", end)
    child.once("error", (error) => {
      log(at, bad(error.message))
      end()
    })
    for (const output of [child.stdout!, child.stderr!]) {
      createInterface({ input: output }).on("line", (line) => {
        if (READY_LINE.test(line)) node.readyLoggedMs ??= performance.now()
        if (WAITING_LINE.test(line)) node.hasWaited = true
        if (FAILING_LINE.test(line)) Deferred.doneUnsafe(node.failsStarts, Effect.void)
        if (PORT_IN_USE_LINE.test(line)) node.hasPortConflict = true
        log(at, this.#webPorts.withPublicUrls(at, line))
      })
    }
    this.#running.set(at, node)
    this.#onChange()
    if (child.pid !== undefined) log(at, good(`starts as process ${child.pid}`))
    return node
  }

  /** Restarts a node whenever it ends, with a delay that grows with each early failure. */
  keep(first: RunningNode): Effect.Effect<void> {
    const { at } = first
    const restart = Effect.gen({ self: this }, function* () {
      let node = first
      let delayMs = MIN_DELAY_MS
      while (true) {
        yield* Deferred.await(node.ended)
        delayMs = performance.now() - node.startedMs > STABLE_MS ? MIN_DELAY_MS : Math.min(delayMs * 2, MAX_DELAY_MS)
        const how = node.child.signalCode ?? `exit code ${node.child.exitCode}`
        log(at, bad(`has ended (${how}): it starts again in ${Duration.format(Duration.millis(delayMs))}`))
        yield* Effect.sleep(delayMs)
        node = this.spawn(at)
      }
    })
    return Effect.asVoid(FiberMap.run(this.#restarting, at, restart))
  }

  /** Waits until a node is ready; `false` if it ends before, or takes too long. */
  becomesReady(node: RunningNode, settle: Duration.Input = SETTLE): Effect.Effect<boolean> {
    const addresses = { listen: this.#addressOf(node.at), shownAt: this.#shownAtOf(node.at) }
    return Effect.sync(() => void (node.isStarting = true)).pipe(
      Effect.andThen(awaitReady(addresses, () => node.readyLoggedMs, () => node.hasWaited)),
      Effect.andThen(Effect.sleep(settle)),
      Effect.andThen(Effect.map(askReady(addresses.shownAt), (isReady) => isReady !== false)),
      Effect.raceFirst(Effect.as(Deferred.await(node.failsStarts), false)),
      Effect.raceFirst(Effect.as(Deferred.await(node.ended), false)),
      Effect.timeoutOrElse({ duration: READY_WITHIN, orElse: () => Effect.succeed(false) }),
      Effect.ensuring(Effect.sync(() => void (node.isStarting = false)))
    )
  }

  /** Stops the node at this position for good, and waits until it has ended. */
  stop(at: number): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      yield* FiberMap.remove(this.#restarting, at)
      const node = this.#running.get(at)
      if (node === undefined) return
      // many programs handle only the first signal, and a second one would end them at once
      if (!node.isLeaving) node.askToLeave()
      node.isLeaving = true
      yield* Effect.timeoutOrElse(Deferred.await(node.ended), {
        duration: LEAVE_WITHIN,
        orElse: () => {
          log(at, bad(`has not left within ${LEAVE_WITHIN}, and is killed`))
          node.child.kill("SIGKILL")
          return Deferred.await(node.ended)
        }
      })
    })
  }

  readonly stopAll: Effect.Effect<void> = Effect.suspend(() =>
    Effect.andThen(
      FiberMap.clear(this.#restarting),
      Effect.forEach([...this.#running.keys()], (at) => this.stop(at), { concurrency: "unbounded", discard: true })
    )
  )

  /** `PORT`, which many programs read, is the first node's, and the following nodes get the next ones; or private ones. */
  #portVariable(at: number): { readonly PORT?: string } {
    const first = parsePort(this.#env.current("PORT"))
    return first === undefined ? {} : { PORT: `${this.#webPorts.privatePort(at) ?? first + at}` }
  }

  /** The user's `SWORM_PEERS` stays. `SWORM_DEFAULT_PEERS` tells `Setup.config` that the list is not the user's. */
  #peerVariables(): Readonly<Record<string, string>> {
    const positions = new Set([...Array(this.#options.nodes).keys(), ...this.#running.keys()])
    const peers = Array.from(positions, (at) => this.#addressOf(at)).join()
    const defaults: Record<string, string> = this.#env.isSet("SWORM_PEERS")
      ? {}
      : { SWORM_PEERS: peers, SWORM_DEFAULT_PEERS: peers }
    return { SWORM_RUN_PEERS: peers, ...defaults }
  }

  /** Nodes listen on loopback, unless their variables are those of a cluster of several machines. */
  #listenOf(at: number): string {
    const [listen, secret, database] = ["SWORM_LISTEN", "SWORM_SECRET", "DATABASE_URL"]
      .map((name) => this.#env.current(name)?.trim())
    const given = listen && secret && isAddress(database) ? listen : "127.0.0.1"
    const address = parseAddress(given)
    // the node reports an address that it can't read
    return formatAddress({ host: address instanceof Error ? given : address.host, port: this.#options.port + at })
  }

  /** Where this machine reaches a node. */
  #addressOf(at: number): string {
    return this.#listenOf(at).replace(/^0\.0\.0\.0:/, "127.0.0.1:").replace("[::]", "[::1]")
  }

  #shownAtOf(at: number): string {
    return `127.0.0.1:${this.#options.shownAt + at}`
  }

  #onChange(): void {
    this.#updateWatchdog(
      Array.from(this.#running.values(), ({ child }) => child.pid).filter((pid) => pid !== undefined)
    )
  }
}
