/** A balancer in front of web servers: haproxy or nginx, configured as examples/deploy/README.md says. */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { note } from "../../cluster/harness.ts"
import { freePort, listens } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import type { Need } from "../../support/needs.ts"
import { works } from "../../support/programs.ts"

export type Balancer = "haproxy" | "nginx"

export const withBalancer = (balancer: Balancer): Need => ({
  isMet: works(balancer, "-v"),
  otherwise: `no "${balancer}" in PATH: install it ("apt-get install ${balancer}", "brew install ${balancer}")`
})

/** The block of that page that begins with the name of this file. Only its addresses are replaced. */
const documented = (file: string, port: number, servers: ReadonlyArray<number>): string => {
  const blocks = readFileSync(new URL("../../../examples/deploy/README.md", import.meta.url), "utf8").split(/^```.*\n/m)
  const block = blocks.find((text) => text.startsWith(`# ${file}\n`))
  if (block === undefined) throw new Error(`examples/deploy/README.md has no ${file}`)
  let next = 0
  const local = block.replace(/^( +server (?:\w+ )?)[\d.]+:\d+/gm, (_, start) => `${start}127.0.0.1:${servers[next++]}`)
    .replace(/^( +(?:bind|listen)) :?80\b/m, `$1 127.0.0.1:${port}`)
  if (next !== servers.length || !local.includes(`:${port}`)) {
    throw new Error(`${file} has other addresses than expected`)
  }
  return local
}

/** What a distribution's nginx.conf has around the files of conf.d: here for one process, in a folder of its own. */
const aroundNginx = (included: string): string => {
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((one) => `${one}_temp_path ${one};`).join(" ")
  return `daemon off; master_process off; pid pid; events {}\nhttp { access_log off; ${paths}\n${included}}\n`
}

/** Starts a balancer for three servers until the scope closes, and returns its port. */
export const startBalancer = (
  balancer: Balancer,
  servers: ReadonlyArray<number>
): Effect.Effect<number, unknown, Scope.Scope> =>
  startConfigured(
    balancer,
    (port) =>
      balancer === "haproxy"
        ? documented("haproxy.cfg", port, servers)
        : aroundNginx(documented("conf.d/sworm.conf", port, servers))
  )

/** Starts a balancer with any configuration. */
export const startConfigured = (
  balancer: Balancer,
  configurationAt: (port: number) => string
): Effect.Effect<number, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    const port = yield* freePort
    const folder = yield* Effect.acquireRelease(
      Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-balancer-"))),
      (folder) => Effect.sync(() => rmSync(folder, { recursive: true }))
    )
    const file = join(folder, "configuration")
    const args = balancer === "haproxy" ? ["-db", "-f", file] : ["-p", folder, "-c", file, "-e", "stderr"]
    writeFileSync(file, configurationAt(port))
    yield* Effect.acquireRelease(
      Effect.sync(() => {
        const child = spawn(balancer, args, { stdio: "ignore" })
        note(child.pid!)
        return { child, ended: new Promise((resolve) => child.once("exit", resolve)) }
      }),
      ({ child, ended }) =>
        Effect.promise(() => {
          child.kill("SIGKILL")
          return ended
        })
    )
    yield* waitUntil("the balancer listens", listens(`127.0.0.1:${port}`))
    return port
  })
