/** Starts a PostgreSQL of its own for the example, where its programs are installed. */
import { Effect, type Scope } from "effect"
import { execFileSync, spawn, spawnSync } from "node:child_process"
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs"
import { connect, createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"

const DEBIAN = "/usr/lib/postgresql"

const folders = (): ReadonlyArray<string> => [
  ...(existsSync(DEBIAN) ? readdirSync(DEBIAN) : []).map((version) => join(DEBIAN, version, "bin")),
  ...(process.env["PATH"] ?? "").split(":")
]

/** PostgreSQL refuses to run as root. */
const identity = (): { readonly uid?: number; readonly gid?: number } => {
  if (process.getuid?.() !== 0) return {}
  const idOf = (flag: string) => Number(spawnSync("id", [flag, "nobody"], { encoding: "utf8" }).stdout)
  return { uid: idOf("-u"), gid: idOf("-g") }
}

const freePort = Effect.callback<number>((resume) => {
  const server = createServer().listen(0, "127.0.0.1", () => {
    const { port } = server.address() as { readonly port: number }
    server.close(() => resume(Effect.succeed(port)))
  })
})

const accepts = (port: number): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const socket = connect({ host: "127.0.0.1", port })
    socket.once("connect", () => (socket.destroy(), resume(Effect.succeed(true))))
      .once("error", () => resume(Effect.succeed(false)))
  })

/** Returns the address of a server that ends with the scope. */
export const startServer: Effect.Effect<string, Error, Scope.Scope> = Effect.gen(function* () {
  const programs = folders().find((folder) =>
    existsSync(join(folder, "initdb")) && existsSync(join(folder, "postgres"))
  )
  if (programs === undefined) {
    return yield* Effect.fail(
      new Error(
        "There is no PostgreSQL here: set DATABASE_URL, or run docker compose -f examples/postgres/compose.yaml up"
      )
    )
  }
  const as = identity()
  const data = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-example-"))),
    (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
  )
  if (as.uid !== undefined) chownSync(data, as.uid, as.gid!)
  execFileSync(join(programs, "initdb"), ["-D", data, "-U", "postgres", "--auth=trust"], { ...as, cwd: data })
  const port = yield* freePort
  const options = ["listen_addresses=127.0.0.1", "unix_socket_directories="].flatMap((one) => ["-c", one])
  yield* Effect.acquireRelease(
    Effect.sync(() =>
      spawn(join(programs, "postgres"), ["-D", data, "-p", `${port}`, ...options], {
        ...as,
        cwd: data,
        stdio: "ignore"
      })
    ),
    (server) =>
      Effect.callback<void>((resume) => {
        server.once("exit", () => resume(Effect.void))
        server.kill("SIGINT")
      })
  )
  while (!(yield* accepts(port))) yield* Effect.sleep("50 millis")
  return `postgres://postgres@127.0.0.1:${port}/postgres`
})
