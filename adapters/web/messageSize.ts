/**
 * Enforces `maxBytes` for WebSocket messages. The typed client checks the size too, but a client may have another
 * limit, or be another program.
 */
import { Buffer } from "node:buffer"
import { encodedRejection, failureResponse, type FromServer } from "../remote/frames.ts"

interface ParsedRequest {
  readonly _tag?: unknown
  readonly id?: unknown
  readonly payload?: { readonly name?: unknown } | null
}

/**
 * Returns an error response if a request is too large. The connection stays open, because closing it would leave the
 * outcome of the client's other calls unknown. `message` is the parsed frame.
 */
export const rejectIfTooLarge = (
  frame: string | Uint8Array,
  message: unknown,
  maxBytes: number
): FromServer | undefined => {
  if (frame.length * 3 <= maxBytes) return undefined
  const bytes = Buffer.byteLength(frame)
  const { _tag, id, payload } = Object(message) as ParsedRequest
  if (bytes <= maxBytes || _tag !== "Request" || typeof id !== "string" && typeof id !== "number") return undefined
  const name = typeof payload?.name === "string" ? payload.name : ""
  const detail = `the message has ${bytes} bytes, and the server's maxBytes allows ${maxBytes}`
  return failureResponse(id, encodedRejection(name, "Encoding", detail))
}
