/**
 * Reads the text files that users write. Windows editors begin a file with a byte order mark, and Windows PowerShell
 * writes UTF-16.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { readFileSync } from "node:fs"
import { readFile } from "node:fs/promises"

/**
 * Decodes the bytes of a file as the WHATWG Encoding standard specifies: a byte order mark selects the encoding, and the
 * default is UTF-8. Invalid bytes become U+FFFD.
 */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes)

/** Reads a text file. */
export const readText = async (path: string): Promise<string> => decodeText(await readFile(path))

/** Reads a text file synchronously. */
export const readTextSync = (path: string): string => decodeText(readFileSync(path))
