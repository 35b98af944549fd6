/** SHA-256 from the runtime. This file doesn't import `node:crypto`, because bundlers for browsers reject that import. */
import { Effect } from "effect"

interface NodeCrypto {
  createHash(algorithm: string): { update(text: string): { digest(encoding: "hex"): string } }
}

interface CryptoGlobals {
  readonly process?: { readonly getBuiltinModule?: (id: "node:crypto") => NodeCrypto }
}

const hexOf = (digest: ArrayBuffer): string =>
  Array.from(new Uint8Array(digest), (byte) => byte.toString(16).padStart(2, "0")).join("")

/**
 * Returns the digest of a string's UTF-8, in hexadecimal. WebCrypto makes the turn wait for another thread, so it is
 * used only on runtimes that lack `getBuiltinModule`, such as Node before 20.16.
 */
export const sha256 = (text: string): Effect.Effect<string> => {
  const nodeCrypto = (globalThis as CryptoGlobals).process?.getBuiltinModule?.("node:crypto")
  return nodeCrypto === undefined
    ? Effect.map(Effect.promise(() => crypto.subtle.digest("SHA-256", new TextEncoder().encode(text))), hexOf)
    : Effect.succeed(nodeCrypto.createHash("sha256").update(text).digest("hex"))
}
