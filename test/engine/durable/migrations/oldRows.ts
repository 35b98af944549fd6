/**
 * The bytes that the first four builds have stored for accounts with `snapshot: "eachCall"`, an hour before the simulated
 * clocks begin. The names are durable from 7371b6d on. Every `remove` of the snapshot store has failed.
 *
 * - "kept" has the line "kept line".
 * - "unerased" had "secret line" and was unregistered, while the snapshot store rejected all writes of its row.
 * - "again" had "secret line", was unregistered, was registered again, and has "again line".
 */
import { Buffer } from "node:buffer"
import { readFileSync } from "node:fs"

export interface OldName {
  readonly row: string
  /** The arguments of the conditional write, if the build had such writes. */
  readonly writer?: { readonly epoch: number; readonly copy: string }
  readonly record?: { readonly data: string; readonly endedMs?: number }
}

export const oldRows = JSON.parse(readFileSync(new URL("oldRows.json", import.meta.url), "utf8")) as Readonly<
  Record<"3f20f73" | "38bb211" | "7371b6d" | "9e2a6c6", Readonly<Record<string, OldName>>>
>

export const bytesOf = (base64: string): Uint8Array => new Uint8Array(Buffer.from(base64, "base64"))
