/** Discovery by lists of addresses, in an environment variable or in a file that may be edited while nodes run. */
import { Effect, Schedule, Stream } from "effect"
import { readFile } from "node:fs/promises"
import { isIPv6 } from "node:net"
import process from "node:process"
import { TransportError } from "../../src/SwormError.ts"
import { peersOfEnvironment, withoutQuotes } from "../../src/util/environment.ts"
import { warn } from "../../src/util/log.ts"
import { decodeText } from "../internal/files/text.ts"
import { formatAddress, parseAddress } from "../websocket/address.ts"
import { absentSource, type Source, SourceError } from "./Source.ts"

/** An invalid entry and its line. */
export interface InvalidEntry {
  readonly line: number
  readonly text: string
}

export interface ParsedList {
  readonly addresses: ReadonlyArray<string>
  readonly invalid: ReadonlyArray<InvalidEntry>
}

/** Parses addresses that are separated by line breaks, commas, semicolons or whitespace. `#` starts a comment. */
export const parseList = (text: string): ParsedList => {
  const addresses: Array<string> = []
  const invalid: Array<InvalidEntry> = []
  text.split(/\r\n|[\n\r\u2028\u2029]/).forEach((line, index) => {
    for (const entry of line.replace(/#.*/, "").split(/[\s,;\u200b\ufeff]+/).filter((part) => part !== "")) {
      const address = parseAddress(isIPv6(entry) ? `[${entry}]` : entry)
      if (address instanceof TransportError || /^:\d*$/.test(entry)) invalid.push({ line: index + 1, text: entry })
      else addresses.push(formatAddress(address))
    }
  })
  return { addresses, invalid }
}

/**
 * Returns a function that parses a list and returns its valid addresses. Invalid entries are logged once, until they
 * change.
 */
const makeListReader = (sourceName: string): (text: string) => Effect.Effect<ReadonlyArray<string>> => {
  let loggedFingerprint = ""
  return (text) => {
    const { addresses, invalid } = parseList(text)
    const [firstInvalid] = invalid
    const fingerprint = JSON.stringify(invalid)
    if (firstInvalid === undefined || fingerprint === loggedFingerprint) return Effect.succeed(addresses)
    loggedFingerprint = fingerprint
    const moreEntriesNote = invalid.length === 1 ? "" : `, nor are ${invalid.length - 1} more entries`
    const advice = `write "host:port", or "[address]:port" for IPv6, with "#" before comments`
    return Effect.as(
      warn(
        `${sourceName}, line ${firstInvalid.line}: ${
          JSON.stringify(firstInvalid.text.slice(0, 100))
        } is no address${moreEntriesNote}; ${advice}`
      ),
      addresses
    )
  }
}

const readVariable = (variable: string): string | undefined =>
  (variable === "SWORM_PEERS" ? peersOfEnvironment()?.join() : undefined) ?? process.env[variable]

/**
 * Reads addresses from an environment variable, separated by commas or whitespace. An unset variable yields no
 * addresses. With `SWORM_PEERS`, the source also finds the nodes that `sworm run` starts.
 *
 * @example
 * ```ts fragment
 * const NodeLive = Setup.layerWithoutDatabase({ peers: Discover.env("PEERS") })
 * ```
 */
export const env = (variable: string): Source => {
  withoutQuotes(variable, readVariable(variable))
  const read = makeListReader(`The variable ${variable}`)
  return { name: `The variable ${variable}`, look: Effect.suspend(() => read(readVariable(variable) ?? "")) }
}

const POLL_MS = 1000
/** The maximum size of the file. */
const MAX_BYTES = 1024 * 1024

/**
 * Reads addresses from a file with one address per line, and rereads the file when it changes. `#` starts a comment.
 *
 * The default port is 4100. Sworm checks the file every second, and all nodes can use the same file.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.file("peers.txt")
 * const NodeLive = Setup.layerWithoutDatabase({ peers, expect: 3 })
 * ```
 */
export const file = (path: string): Source => {
  const name = `The file "${path}"`
  const read = makeListReader(name)
  const bytes = Effect.tryPromise({
    try: () => readFile(path),
    catch: (error) => toSourceError(name, error)
  })
  const text = Effect.flatMap(
    bytes,
    (bytes) =>
      bytes.byteLength > MAX_BYTES
        ? Effect.fail(
          new SourceError({
            source: name,
            detail: `it has ${bytes.byteLength} bytes, and ${MAX_BYTES} at most are read`
          })
        )
        : Effect.succeed(decodeText(bytes))
  )
  return {
    name,
    look: Effect.flatMap(text, read),
    // The content is polled, because a mounted file is updated by replacing a link, which not every system reports.
    news: Stream.fromEffectSchedule(Effect.orElseSucceed(text, () => ""), Schedule.spaced(POLL_MS)).pipe(
      Stream.changes,
      Stream.drop(1)
    )
  }
}

const toSourceError = (source: string, error: unknown): SourceError => {
  const { code, message } = error as NodeJS.ErrnoException
  if (code === "ENOENT") return absentSource(source, "there is no such file")
  if (code === "EACCES") return new SourceError({ source, detail: "this program may not read it" })
  return new SourceError({ source, detail: code === "EISDIR" ? "it is a folder" : message })
}
