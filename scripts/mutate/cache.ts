/** The folder that outlives a run. Several runs can use it at the same time. */
import { createHash, randomUUID } from "node:crypto"
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs"
import { dirname, join, resolve } from "node:path"
import process from "node:process"
import { root } from "../run.ts"

export const cacheFolder: string = resolve(root, process.env["SWORM_MUTATE_CACHE"] || ".reports/mutate")

export const hashOf = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 20)

export const isCached = (key: string): boolean => existsSync(join(cacheFolder, `${key}.json`))

export const readCached = <A>(key: string): A | undefined =>
  isCached(key) ? JSON.parse(readFileSync(join(cacheFolder, `${key}.json`), "utf8")) as A : undefined

/** Replaces an entry atomically, so that an interruption leaves no partial file. */
export const writeCached = (key: string, value: unknown): void => {
  const path = join(cacheFolder, `${key}.json`)
  const draft = `${path}.${randomUUID()}`
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(draft, JSON.stringify(value))
  renameSync(draft, path)
}
