/** pgbouncer in transaction mode, in front of a test's server. */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { freePort, listens } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import type { Need } from "../../support/needs.ts"
import { works } from "../../support/programs.ts"
import { type Server, USER, user } from "./servers.ts"

export const hasPgbouncer: boolean = works("pgbouncer")

export const withPgbouncer: Need = {
  isMet: hasPgbouncer,
  otherwise: 'no "pgbouncer" in PATH: install it ("apt-get install pgbouncer")'
}

/** Returns its address. With `checksPasswords`, it looks up the passwords of the roles on the server. */
export const startPooler = (
  server: Pick<Server, "port">,
  checksPasswords = false
): Effect.Effect<string, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const folder = yield* Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-pgbouncer-"))),
      (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
    )
    // it runs as another user
    chmodSync(folder, 0o755)
    const port = yield* freePort
    const file = join(folder, "pgbouncer.ini")
    writeFileSync(
      file,
      `[databases]
* = host=127.0.0.1 port=${server.port} ${checksPasswords ? "auth_user" : "user"}=${USER}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = ${checksPasswords ? "scram-sha-256" : "any"}
server_login_retry = 1
pool_mode = transaction
max_client_conn = 400
`,
      { mode: 0o644 }
    )
    const { gid, uid } = user()
    const identity = uid === undefined ? {} : { uid, gid: gid! }
    yield* Effect.acquireRelease(
      Effect.sync(() => spawn("pgbouncer", ["-q", file], { ...identity, stdio: "ignore", cwd: "/" })),
      (child) =>
        Effect.callback<void>((resume) => {
          if (child.exitCode !== null) return resume(Effect.void)
          child.once("exit", () => resume(Effect.void))
          child.kill("SIGKILL")
        })
    )
    yield* waitUntil("the pooler accepts connections", listens(`127.0.0.1:${port}`), "20 seconds")
    return `postgres://${USER}@127.0.0.1:${port}/postgres`
  })
