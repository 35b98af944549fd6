/**
 * Translates socket errors into a cause and advice. The errors are matched by code and by message, because runtimes
 * differ.
 */
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { TransportError } from "../../src/SwormError.ts"

const UNRESOLVED_NAME = "the name does not resolve: check it, or give an IP address"

const inspectError = (
  error: Error
): { readonly is: (code: string, pattern: RegExp) => boolean; readonly text: string } => {
  const code = (error as { readonly code?: string }).code ?? ""
  return {
    is: (expectedCode, pattern) => code === expectedCode || pattern.test(error.message),
    text: asLine(error.message) || code || "the connection failed"
  }
}

/** Returns the reason and the explanation for a failed dial. */
export const dialFailure = (error: Error): readonly [TransportError["reason"], string] => {
  const { is, text } = inspectError(error)
  if (is("ECONNREFUSED", /refused|failed to connect/i)) {
    return ["Refused", "nobody listens there: check that the node runs, and which address and port it listens on"]
  }
  if (is("ETIMEDOUT", /timed out|timeout/i)) return ["Timeout", "no answer in time"]
  if (is("ENOTFOUND", /getaddrinfo|failed to lookup/i)) return ["Closed", UNRESOLVED_NAME]
  if (is("", /server response|101 status/i)) {
    return ["Closed", `something other than a node answers there: check the port (${text})`]
  }
  return ["Closed", text]
}

/** Explains why listening has failed. */
export const listenFailure = (error: Error): string => {
  const { is, text } = inspectError(error)
  if (is("EADDRINUSE", /in use/i)) return "the port is in use: choose another, or stop the program that has it"
  // Deno reports an unavailable address as EINVAL.
  if (is("EADDRNOTAVAIL", /not available|cannot assign|EINVAL/i)) {
    return "this machine has no such address: listen on one that it has, and set advertise to the one that others dial"
  }
  if (is("EACCES", /permission denied/i)) return "it is not allowed: choose a port above 1023"
  if (is("ENOTFOUND", /getaddrinfo|failed to lookup/i)) return UNRESOLVED_NAME
  return text
}
