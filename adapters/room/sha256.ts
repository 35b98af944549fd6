/** SHA-256 from the runtime. This file doesn't import `node:crypto`, because bundlers for browsers reject that import. */
import { builtinModule } from "../../src/util/runtime.ts"

interface NodeCrypto {
  createHash(algorithm: string): { update(text: string): { digest(encoding: "hex"): string } }
}

/** Returns the digest of a string's UTF-8, in hexadecimal. WebCrypto would make the turn wait for another thread. */
export const sha256 = (text: string): string =>
  builtinModule<NodeCrypto>("node:crypto").createHash("sha256").update(text).digest("hex")
