/** A standby of a test's server, which can take its place. */
import { Effect, type Scope } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { runProgram, type Server, type ServerOptions, startServer, USER } from "./servers.ts"

/** Copies the server, and follows it under this name. */
export const startStandby = (
  primary: Server,
  name: string,
  options: ServerOptions = {}
): Effect.Effect<Server & { readonly promote: Effect.Effect<void> }, unknown, Scope.Scope> => {
  const connection = `host=127.0.0.1 port=${primary.port} user=${USER}`
  const fill = (folder: string): void => {
    runProgram("pg_basebackup", ["-D", folder, "-d", connection, "-c", "fast", "--no-sync"], folder)
    writeFileSync(join(folder, "standby.signal"), "")
  }
  const settings = [`primary_conninfo=${connection} application_name=${name}`, ...options.settings ?? []]
  return Effect.map(startServer({ ...options, settings, fill }), (server) => ({
    ...server,
    promote: Effect.sync(() => runProgram("pg_ctl", ["promote", "-w", "-D", server.folder], server.folder))
  }))
}
