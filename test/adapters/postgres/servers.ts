/** Real PostgreSQL servers for tests, each with its own folder, on 127.0.0.1. */
import { Effect, type Scope } from "effect"
import { Buffer } from "node:buffer"
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process"
import { chmodSync, chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs"
import { connect } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { childrenOf, hasProc } from "../../cluster/harness.ts"
import { freePort } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import type { Need } from "../../support/needs.ts"

export const USER = "postgres"
const DEBIAN = "/usr/lib/postgresql"

/** The folder of the server's programs. Debian has those of each version in a folder of their own. */
const programs = (): string | undefined =>
  [
    ...(existsSync(DEBIAN) ? readdirSync(DEBIAN) : []).map((version) => join(DEBIAN, version, "bin")),
    ...(process.env["PATH"] ?? "").split(":")
  ].find((folder) => ["initdb", "postgres", "pg_basebackup"].every((name) => existsSync(join(folder, name))))

/** The id of the user or group that runs the server, which refuses to run as root. */
const idOf = (flag: string): number | undefined => {
  if (process.getuid?.() !== 0) return undefined
  const { status, stdout } = spawnSync("id", [flag, "nobody"], { encoding: "utf8" })
  return status === 0 ? Number(stdout) : undefined
}

export const hasPostgres: boolean = process.platform !== "win32" && programs() !== undefined

export const withPostgres: Need = {
  isMet: hasPostgres,
  otherwise: 'no PostgreSQL: install it ("apt-get install postgresql", "brew install postgresql")'
}

export interface Server {
  readonly port: number
  /** Address for the superuser. */
  readonly url: string
  /** Its data. */
  readonly folder: string
  /** Ends all its processes at once, as a power failure does; its data stay. */
  readonly kill: Effect.Effect<void>
  /** Starts the server if it doesn't run, and waits until it accepts connections. */
  readonly start: Effect.Effect<void, unknown>
  /** Freezes all its processes: connections stay open, and nothing is answered. */
  readonly pause: Effect.Effect<void>
  readonly resume: Effect.Effect<void>
}

export interface ServerOptions {
  /** Settings, like `max_connections=20`. */
  readonly settings?: ReadonlyArray<string>
  /** Where the folder is. Default: in memory, where there is such a place, since the server flushes with each commit. */
  readonly under?: string
  /** Fills the folder. Default: a new, empty server. */
  readonly fill?: (folder: string) => void
}

export const user = (): { readonly uid?: number; readonly gid?: number } => {
  const [uid, gid] = [idOf("-u"), idOf("-g")]
  return uid === undefined || gid === undefined ? {} : { uid, gid }
}

/** Runs one of PostgreSQL's programs to its end. */
export const runProgram = (name: string, args: ReadonlyArray<string>, folder: string): void => {
  const { error, status, stderr } = spawnSync(join(programs()!, name), args, {
    ...user(),
    cwd: folder,
    encoding: "utf8"
  })
  if (status !== 0) throw new Error(`${name}: ${error ?? stderr}`)
}

/** Returns what psql prints for a statement, without the settings of this machine's user; `undefined` if it fails. */
export const psql = (url: string, sql: string): string | undefined => {
  const env = { HOME: "/nonexistent" }
  const { status, stdout } = spawnSync(join(programs()!, "psql"), ["-XAtw", "-c", sql, url], { env, encoding: "utf8" })
  return status === 0 ? stdout.trim() : undefined
}

/** Runs one of PostgreSQL's programs until the scope closes. */
export const startProgram = (name: string, args: ReadonlyArray<string>): Effect.Effect<void, never, Scope.Scope> =>
  Effect.asVoid(Effect.acquireRelease(
    Effect.sync(() => spawn(join(programs()!, name), args, { stdio: "ignore" })),
    (child) => Effect.sync(() => void child.kill("SIGKILL"))
  ))

export const initialize = (folder: string): void =>
  runProgram(
    "initdb",
    ["-D", folder, "-U", USER, "--auth=trust", "--encoding=UTF8", "--no-sync", "--no-instructions", "--wal-segsize=4"],
    folder
  )

const accepts = (port: number): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const socket = connect({ host: "127.0.0.1", port })
    const found = (is: boolean): void => {
      socket.destroy()
      resume(Effect.succeed(is))
    }
    // a server that is ready answers a request for TLS; one that starts answers, too, but refuses to log in
    const startup = Buffer.from([0, 0, 0, 0, 0, 3, 0, 0, ...Buffer.from(`user\0${USER}\0\0`)])
    startup.writeInt32BE(startup.length)
    socket.once("connect", () => void socket.write(startup)).once("data", (answer) => found(answer[0] === 0x52))
      .once("error", () => found(false)).once("close", () => found(false))
  })

/** Signals a server and the processes of its connections. Each of these has its own process group, so a group's signal misses them. */
const signalAll = (server: number, name: NodeJS.Signals): void => {
  // a stopped server starts no process while they are listed
  process.kill(server, "SIGSTOP")
  for (const child of hasProc ? childrenOf(server) : []) {
    try {
      process.kill(child, name)
    } catch {
      // the process has ended
    }
  }
  process.kill(server, name)
}

export const startServer = (options: ServerOptions = {}): Effect.Effect<Server, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const under = options.under ?? (existsSync("/dev/shm") ? "/dev/shm" : tmpdir())
    const folder = yield* Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(under, "sworm-postgres-"))),
      (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
    )
    const { gid, uid } = user()
    if (options.under !== undefined) chmodSync(under, 0o755)
    if (uid !== undefined) chownSync(folder, uid, gid!)
    yield* Effect.sync(() => (options.fill ?? initialize)(folder))
    const port = yield* freePort
    const settings = [
      ...["listen_addresses=127.0.0.1", "unix_socket_directories=", "deadlock_timeout=200ms", "max_wal_size=64MB"],
      ...options.settings ?? []
    ]
    const args = ["-D", folder, "-p", `${port}`, ...settings.flatMap((one) => ["-c", one])]
    let running: ChildProcess | undefined
    const signal = (name: NodeJS.Signals) =>
      Effect.sync(() => {
        if (running?.pid !== undefined && running.exitCode === null) signalAll(running.pid, name)
      })
    const kill = Effect.callback<void>((resume) => {
      const child = running
      running = undefined
      if (child?.pid === undefined || child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
      child.once("exit", () => resume(Effect.void))
      signalAll(child.pid, "SIGKILL")
    })
    const begin = Effect.sync(() => {
      if (running !== undefined && running.exitCode === null && running.signalCode === null) return
      running = spawn(join(programs()!, "postgres"), args, { ...user(), cwd: folder, stdio: "ignore", detached: true })
    })
    // after a kill it may refuse to start until the last process is gone
    const start = waitUntil(
      "PostgreSQL accepts connections",
      Effect.andThen(begin, Effect.andThen(Effect.sleep("20 millis"), accepts(port)))
    )
    yield* Effect.addFinalizer(() => kill)
    yield* start
    return {
      port,
      url: `postgres://${USER}@127.0.0.1:${port}/postgres`,
      folder,
      kill,
      start,
      pause: signal("SIGSTOP"),
      resume: signal("SIGCONT")
    }
  })

export const withSearchPath = (url: string, path: string): string =>
  `${url}?options=${encodeURIComponent(`-c search_path=${path}`)}`

/** Returns the SQL that creates a copy of a database. */
export const dumpOf = (url: string): string =>
  execFileSync(join(programs()!, "pg_dump"), ["--no-owner", url], { encoding: "utf8", maxBuffer: Infinity })

/** Runs the SQL of a dump, and throws at its first error. */
export const restore = (url: string, sql: string): void =>
  void execFileSync(join(programs()!, "psql"), ["-Xq", "-v", "ON_ERROR_STOP=1", url], { input: sql })

/** Restores a dump of a database into a new one on its server, and returns that one's address. */
export const restoredDump = (url: string): string => {
  const copy = Object.assign(new URL(url), { pathname: "/restored" }).href
  psql(url, "CREATE DATABASE restored")
  restore(copy, dumpOf(url))
  return copy
}
