// Nightly only.
// TLS between programs: with a node without TLS, and on all three runtimes.
import { afterAll, assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { withOpenssl } from "../../support/certificates.ts"
import {
  same,
  SECRET,
  seeEachOther,
  start,
  survivors,
  type TestNode,
  three,
  timeout_ms
} from "../../cluster/harness.ts"
import { needing } from "../../support/needs.ts"
import { aDirectory, anAuthority, type Issued } from "./certificates.ts"
import { open } from "./support.ts"

const name = "prod.sworm"

needing(withOpenssl).describe("while TLS is introduced", () => {
  it.live(
    "a node without TLS can connect, and is rejected once TLS is required",
    () =>
      Effect.gen(function* () {
        const { ca, issue } = yield* anAuthority
        const tls = { ca, name, ...issue() }
        const plain = yield* start(same, { id: "plain" })
        const optional = yield* open({ id: "optional", secret: SECRET, tls: { ...tls, optional: true } })
        assert.strictEqual((yield* optional.transport.connect(plain.address())).id, "plain")
        const required = yield* open({ id: "required", secret: SECRET, tls })
        const error = yield* Effect.flip(required.transport.connect(plain.address()))
        assert.match(error.detail, /the dialled node has no TLS/)
      }),
    timeout_ms
  )
})

needing(withOpenssl).describe("Deno, Bun and Node", () => {
  it.live("form a cluster over TLS, and change to another authority without a restart", () =>
    Effect.gen(function* () {
      const [before, after] = [yield* anAuthority, yield* anAuthority]
      const write = (directory: string, ca: string, { cert, key }: Issued): void => {
        for (const [file, text] of Object.entries({ "ca.crt": ca, "node.crt": cert, "node.key": key })) {
          writeFileSync(join(directory, file), text)
        }
      }
      const directory = yield* aDirectory
      write(directory, before.ca, before.issue())
      const nodes: Array<TestNode> = []
      for (const [at, runtime] of three.entries()) {
        const join = nodes.map((node) => node.address())
        nodes.push(yield* start(runtime, { id: `node-${at}`, join, tls: directory }))
      }
      yield* seeEachOther(nodes)
      // as a mounted secret is renewed
      write(directory, before.ca + after.ca, after.issue())
      const other = yield* aDirectory
      write(other, after.ca, after.issue())
      for (const [at, runtime] of three.entries()) {
        const join = [nodes[at]!.address()]
        nodes.push(yield* start(runtime, { id: `new-${at}`, join, tls: other }))
      }
      yield* seeEachOther(nodes)
    }), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
