/** Translates the failures of dialling and listening into a reason and advice. */
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { TransportError } from "../../src/SwormError.ts"
import { type NetworkFailure, networkFailureOf } from "../../src/util/networkErrors.ts"

type DialVerdict = readonly [reason: TransportError["reason"], detail: string]

const UNRESOLVED_NAME = "the name does not resolve: check it, or give an IP address"
const FAILED_LOOKUP = "the name does not resolve, because the DNS server fails or does not respond: check that server"

const DIAL_FAILURES: { readonly [Failure in NetworkFailure]?: DialVerdict } = {
  Refused: ["Refused", "nobody listens there: check that the node runs, and which address and port it listens on"],
  Timeout: ["Timeout", "no answer in time"],
  NoSuchName: ["UnknownHost", UNRESOLVED_NAME],
  LookupFailed: ["Timeout", FAILED_LOOKUP],
  NoRoute: ["Timeout", "there is no route to it: check the address and the network"],
  WrongProtocol: ["Closed", "something other than a node answers there: check the port"]
}

const LISTEN_FAILURES: { readonly [Failure in NetworkFailure]?: string } = {
  AddressInUse: "the port is in use: choose another, or stop the program that has it",
  NoSuchAddress:
    "this machine has no such address: listen on one that it has, and set advertise to the one that others dial",
  NotAllowed: "it is not allowed: choose a port above 1023",
  NoSuchName: UNRESOLVED_NAME,
  LookupFailed: FAILED_LOOKUP
}

/** Classifies a failed dial. `ws` gives no code to a response that is no upgrade. */
const failureOfDial = (error: Error): NetworkFailure =>
  /Unexpected server response|Expected 101 status code/.test(error.message) ? "WrongProtocol" : networkFailureOf(error)

const textOf = ({ code, message }: NodeJS.ErrnoException): string => asLine(message) || code || "the connection failed"

/** Returns the reason and the explanation for a failed dial. */
export const dialFailure = (error: Error): DialVerdict => {
  const failure = failureOfDial(error)
  const [reason, detail] = DIAL_FAILURES[failure] ?? ["Closed", textOf(error)]
  // The status of a response, such as a proxy's 502, helps to find out who has answered.
  return [reason, failure === "WrongProtocol" ? `${detail} (${textOf(error)})` : detail]
}

/** Explains why listening has failed. */
export const listenFailure = (error: Error): string => LISTEN_FAILURES[networkFailureOf(error)] ?? textOf(error)
