/** Translates socket errors into their cause and what to do about it. Each runtime words them differently. */
import { asLine } from "../../src/protocol/wire/text.ts"
import type { TransportError } from "../../src/SwormError.ts"

const unresolved = "the name does not resolve: check it, or give an IP address"

const read = (error: Error): { readonly is: (code: string, words: RegExp) => boolean; readonly text: string } => {
  const code = (error as { readonly code?: string }).code ?? ""
  return {
    is: (expected, words) => code === expected || words.test(error.message),
    text: asLine(error.message) || code || "the connection failed"
  }
}

/** The reason and the explanation of a failed dial. */
export const dialFailure = (error: Error): readonly [TransportError["reason"], string] => {
  const { is, text } = read(error)
  if (is("ECONNREFUSED", /refused|failed to connect/i)) {
    return ["Refused", "nobody listens there: check that the node runs, and which address and port it listens on"]
  }
  if (is("ETIMEDOUT", /timed out|timeout/i)) return ["Timeout", "no answer in time"]
  if (is("ENOTFOUND", /getaddrinfo|failed to lookup/i)) return ["Closed", unresolved]
  if (is("", /server response|101 status/i)) {
    return ["Closed", `something other than a node answers there: check the port (${text})`]
  }
  return ["Closed", text]
}

/** The explanation of a failure to listen. */
export const listenFailure = (error: Error): string => {
  const { is, text } = read(error)
  if (is("EADDRINUSE", /in use/i)) return "the port is in use: choose another, or stop the program that has it"
  // Deno reports EINVAL
  if (is("EADDRNOTAVAIL", /not available|cannot assign|EINVAL/i)) {
    return "this machine has no such address: listen on one that it has, and set advertise to the one that others dial"
  }
  if (is("EACCES", /permission denied/i)) return "it is not allowed: choose a port above 1023"
  if (is("ENOTFOUND", /getaddrinfo|failed to lookup/i)) return unresolved
  return text
}
