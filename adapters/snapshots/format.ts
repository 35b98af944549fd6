/**
 * The file format of a snapshot: a line of JSON with the sworm, name, size and checksum, followed by the snapshot's
 * bytes. File names are hashes, since a process name can have up to 512 arbitrary bytes. The JSON line shows operators
 * to which process a file belongs.
 */
import { createHash } from "node:crypto"
import { orUndefined } from "../../src/util/orUndefined.ts"

const NEWLINE = 10

const sha256 = (data: string | Uint8Array): string => createHash("sha256").update(data).digest("hex")

/**
 * Returns the file name for a process. JSON encodes any two strings unambiguously, even if they are malformed Unicode.
 */
export const keyOf = (sworm: string, name: string): string => sha256(JSON.stringify([sworm, name]))

/** Returns the sworm and the name in the header of a file, or `undefined` if the header is damaged. */
export const ownerOf = (file: Uint8Array): readonly [sworm: string, name: string] | undefined =>
  orUndefined(() => {
    const { name, sworm } = JSON.parse(new TextDecoder().decode(file.subarray(0, file.indexOf(NEWLINE))))
    return typeof sworm === "string" && typeof name === "string" ? [sworm, name] as const : undefined
  })

/** Returns the snapshot, or `undefined` if the file is damaged. */
export const decodeFile = (sworm: string, name: string, file: Uint8Array): Uint8Array | undefined => {
  const end = file.indexOf(NEWLINE)
  if (end < 0) return undefined
  const snapshot = new Uint8Array(file.subarray(end + 1))
  return matchesHeader(new TextDecoder().decode(file.subarray(0, end)), sworm, name, snapshot) ? snapshot : undefined
}

const matchesHeader = (head: string, sworm: string, name: string, snapshot: Uint8Array): boolean => {
  try {
    const header: unknown = JSON.parse(head)
    return JSON.stringify(header) ===
      JSON.stringify({ sworm, name, bytes: snapshot.byteLength, sha256: sha256(snapshot) })
  } catch {
    return false
  }
}
