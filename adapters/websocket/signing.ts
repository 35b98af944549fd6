/** Signs messages outside of connections, such as multicast datagrams, with the cluster's secret. */
import { Buffer } from "node:buffer"
import { createHmac, timingSafeEqual } from "node:crypto"
import type { Self } from "../../src/Discovery.ts"

const SIGNATURE_BYTES = 32

/**
 * Returns the functions that sign and verify messages. While the secret is being rotated, a node signs with each of its
 * secrets and accepts a signature from any of them. Two nodes with one secret in common therefore accept each other's
 * messages.
 */
export const signing = (secrets: ReadonlyArray<string>): Pick<Self, "sign" | "isSigned"> => {
  // The keys are derived from the secrets, so that a signature can't be used as a proof in a handshake.
  const keys = secrets.map((secret) =>
    createHmac("sha256", secret).update("what nodes say outside of their connections").digest()
  )
  const signWith = (key: Uint8Array, content: Uint8Array): Uint8Array =>
    createHmac("sha256", key).update(content).digest()
  return {
    sign: (content) => Buffer.concat(keys.map((key) => signWith(key, content))),
    isSigned: (content, signature) =>
      keys.some((key) => {
        const expected = signWith(key, content)
        for (let offset = 0; offset + SIGNATURE_BYTES <= signature.byteLength; offset += SIGNATURE_BYTES) {
          if (timingSafeEqual(signature.subarray(offset, offset + SIGNATURE_BYTES), expected)) return true
        }
        return false
      })
  }
}
