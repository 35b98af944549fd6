import { expect, it } from "@effect/vitest"
import { isLoopback, parseAddress } from "../../../adapters/websocket/address.ts"
import { type Hello, helloText, isProof, makeHello, prove, readHello } from "../../../adapters/websocket/handshake.ts"
import { findSharedSecret, proofsForSecrets } from "../../../adapters/websocket/secrets.ts"
import { TransportError } from "../../../src/SwormError.ts"

const dialler = makeHello("cluster", { id: "a", boot: 1, address: "a:1" })
const acceptor = makeHello("cluster", { id: "b", boot: 1, address: "b:1" })

it.each<[Partial<Hello>, boolean]>([
  [{ nonce: "x".repeat(16) }, true],
  [{ nonce: "x".repeat(15) }, false],
  [{ boot: 0 }, false],
  [{ boot: 2 ** 53 }, false],
  [{ newest: 0 }, false],
  [{ address: "" }, true],
  [{ address: "a:65535" }, true],
  [{ address: "a:65536" }, false]
])("A greeting with %j is well-formed: %s", (fields, isWellFormed) => {
  expect(typeof readHello(JSON.stringify({ ...dialler, ...fields })) === "object").toBe(isWellFormed)
})

it("A message of the handshake may have 4,096 bytes", () => {
  expect(["é".repeat(2048), `${"é".repeat(2048)}.`].map((text) => helloText(text).length)).toEqual([2048, 0])
})

it.each(["version", "newest", "cluster", "hash", "id", "boot", "address", "nonce"])(
  "A proof covers the %s of both greetings",
  (field) => {
    const proof = prove("secret", "dialler", dialler, acceptor)
    const holdsFor = (first: Hello, second: Hello) => isProof(proof, "secret", "dialler", first, second)
    expect([
      holdsFor(dialler, acceptor),
      holdsFor({ ...dialler, [field]: 99 }, acceptor),
      holdsFor(dialler, { ...acceptor, [field]: 99 })
    ]).toEqual([true, false, false])
  }
)

it("An acceptor proves each of its secrets, and a dialler prefers its own first secret", () => {
  const proofs = proofsForSecrets(["new", "current", "old"], dialler, acceptor)
  expect(proofs).toHaveLength(3)
  expect(findSharedSecret(["newer", "current", "old"], proofs, dialler, acceptor)).toBe("current")
})

it("A host name may have 253 characters", () => {
  expect([253, 254].map((length) => parseAddress("x".repeat(length)) instanceof TransportError)).toEqual([false, true])
})

it("Only addresses of this machine count as loopback", () => {
  const hosts = ["localhost", "::1", "127.9.9.9", "127.example.com", "localhost.example.com", "128.0.0.1", "::"]
  expect(hosts.filter(isLoopback)).toEqual(["localhost", "::1", "127.9.9.9"])
})
