/** Writes snapshot folders in the format that `Snapshots.fromDirectory` reads. */
import { Buffer } from "node:buffer"
import { createHash } from "node:crypto"
import { mkdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { keyOf } from "../../../adapters/snapshots/format.ts"

export const encodeFile = (sworm: string, name: string, snapshot: Uint8Array): Uint8Array => {
  const header = { sworm, name, bytes: snapshot.length, sha256: createHash("sha256").update(snapshot).digest("hex") }
  return new Uint8Array(Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), snapshot]))
}

/** Returns the path of the file. */
export const writeSnapshot = (folder: string, sworm: string, name: string, snapshot: Uint8Array): string => {
  const key = keyOf(sworm, name)
  const path = join(folder, key.slice(0, 2), `${key}.snapshot`)
  mkdirSync(join(folder, key.slice(0, 2)), { recursive: true })
  writeFileSync(path, encodeFile(sworm, name, snapshot))
  return path
}
