/**
 * The wire format of multicast discovery. Each announcement is one datagram:
 *
 * ```text
 * "SWM" version │ cluster │ flags │ nonce │ address │ received nonces │ (future fields) │ signatures │ their count
 * 3     1         2 + n     1       8       2 + n     1 + 8 n                             32 n         1
 * ```
 *
 * A datagram has one signature for each of the node's secrets, and each signature covers everything before the
 * signatures. Numbers are big-endian. Strings are ASCII, and are preceded by their length.
 */
import { Buffer } from "node:buffer"
import type { Self } from "../../../src/Discovery.ts"
import { isNodeId } from "../../../src/protocol/rules/ids.ts"
import { TransportError } from "../../../src/SwormError.ts"
import { isWildcard, parseAddress } from "../../websocket/address.ts"

const MAGIC_AND_VERSION = Buffer.from("SWM\x01", "latin1")
const SIGNATURE_BYTES = 32
const WANTS_REPLY_FLAG = 1

export const NONCE_BYTES = 8
/**
 * The maximum number of nonces in a datagram. The limit prevents fragmentation, because many networks drop fragments.
 */
export const MAX_NONCES = 64
/** The maximum size of a datagram. */
export const MAX_BYTES = 1300

export interface LanAnnouncement {
  /** Whether the receivers should announce themselves soon. */
  readonly wantsReply: boolean
  /** A random value in hexadecimal, which is new for each announcement. */
  readonly nonce: string
  readonly cluster: string
  /** The node's address, or the empty string if the node doesn't listen. */
  readonly address: string
  /**
   * The nonces that the sender has recently received from other nodes. They prove that the announcement is not a
   * replay.
   */
  readonly receivedNonces: ReadonlyArray<string>
}

/** The reason why a datagram is dropped. `flood` means that too many datagrams have arrived to check them all. */
export type DropReason = "malformed" | "version" | "cluster" | "secret" | "flood"

export const encode = (
  { address, wantsReply, cluster, receivedNonces, nonce }: LanAnnouncement,
  { sign }: Pick<Self, "sign">
): Buffer => {
  const content = Buffer.concat([
    MAGIC_AND_VERSION,
    encodeText(cluster),
    Buffer.of(wantsReply ? WANTS_REPLY_FLAG : 0),
    Buffer.from(nonce, "hex"),
    encodeText(address),
    Buffer.of(receivedNonces.length),
    Buffer.from(receivedNonces.join(""), "hex")
  ])
  const signatures = sign(content)
  return Buffer.concat([content, signatures, Buffer.of(signatures.byteLength / SIGNATURE_BYTES)])
}

const encodeText = (value: string): Buffer => {
  const bytes = Buffer.from(`\0\0${value}`, "latin1")
  bytes.writeUInt16BE(value.length)
  return bytes
}

/**
 * Decodes a datagram. The cheap checks come before the signature, and the signature before the rest, so that foreign
 * datagrams cost little.
 */
export const decode = (
  bytes: Buffer,
  { cluster, isSigned }: Pick<Self, "cluster" | "isSigned">
): LanAnnouncement | DropReason => {
  const signatureCount = bytes.at(-1) ?? 0
  const contentEnd = bytes.length - 1 - SIGNATURE_BYTES * signatureCount
  if (bytes.length > MAX_BYTES || signatureCount === 0 || contentEnd < MAGIC_AND_VERSION.length) return "malformed"
  if (bytes.compare(MAGIC_AND_VERSION, 0, 3, 0, 3) !== 0) return "malformed"
  if (bytes[3] !== MAGIC_AND_VERSION[3]) return "version"
  const reader = new Reader(bytes.subarray(0, contentEnd), MAGIC_AND_VERSION.length)
  const senderCluster = reader.text()
  if (!isNodeId(senderCluster)) return "malformed"
  if (senderCluster !== cluster) return "cluster"
  if (!isSigned(bytes.subarray(0, contentEnd), bytes.subarray(contentEnd, -1))) return "secret"
  const flags = reader.byte()
  const nonce = reader.nonce()
  const address = reader.text()
  const receivedNonces = Array.from({ length: reader.byte() }, () => reader.nonce())
  if (!reader.isWithinBounds || (address !== "" && !isDialable(address))) return "malformed"
  return { wantsReply: (flags & WANTS_REPLY_FLAG) !== 0, nonce, cluster, address, receivedNonces }
}

class Reader {
  readonly #bytes: Buffer
  #offset: number

  constructor(bytes: Buffer, offset: number) {
    this.#bytes = bytes
    this.#offset = offset
  }

  /** Whether all reads have stayed within the buffer. */
  get isWithinBounds(): boolean {
    return this.#offset <= this.#bytes.length
  }

  byte(): number {
    return this.#bytes[this.#offset++] ?? 0
  }

  text(): string {
    return this.#take(256 * this.byte() + this.byte()).toString("latin1")
  }

  nonce(): string {
    return this.#take(NONCE_BYTES).toString("hex")
  }

  #take(length: number): Buffer {
    return this.#bytes.subarray(this.#offset, this.#offset += length)
  }
}

const isDialable = (address: string): boolean => {
  const parsed = parseAddress(address)
  return !(parsed instanceof TransportError) && !isWildcard(parsed.host)
}
