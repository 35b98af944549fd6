/** The packages in bench/peers: installed apart, and left out where they are not. */
import { existsSync } from "node:fs"
import { createRequire } from "node:module"
import { fileURLToPath } from "node:url"
import { notify } from "../logs.ts"

const manifest = fileURLToPath(new URL("../peers/package.json", import.meta.url))

export const peers: ReadonlyArray<string> = [
  "moleculer",
  "nact",
  "pg-boss",
  "socket.io",
  "workerd",
  "@hocuspocus/server",
  "@temporalio/client",
  "@temporalio/worker",
  "@effect/sql-sqlite-node",
  "@effect/sql-sqlite-bun"
]

export const HOW_TO_INSTALL = "npm ci --prefix bench/peers"

export const isInstalled = (name: string): boolean =>
  existsSync(fileURLToPath(new URL(`../peers/node_modules/${name}/package.json`, import.meta.url)))

/** Loads an optional package without types. Returns `undefined` if it is missing or doesn't load. */
export const load = <A>(name: string): A | undefined => {
  if (!isInstalled(name)) return undefined
  try {
    return createRequire(manifest)(name) as A
  } catch (error) {
    notify(`${name} does not load, its yardsticks are left out: ${error}`)
    return undefined
  }
}
