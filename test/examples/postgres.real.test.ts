// Nightly only.
// The example on PostgreSQL: the node that numbers invoices is killed, and another goes on without a gap.
import { assert, it } from "@effect/vitest"
import { execFile } from "node:child_process"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { same } from "../cluster/harness.ts"
import { needing } from "../support/needs.ts"
import { withPostgres } from "../adapters/postgres/servers.ts"

const program = fileURLToPath(new URL("../../examples/postgres/main.ts", import.meta.url))

needing(withPostgres).describe("examples/postgres", () => {
  it("numbers invoices in order, and continues on another node after one is killed", async () => {
    const { stdout } = await promisify(execFile)(same.command, same.argsFor(program, []), { timeout: 200_000 })
    const numbered = [...stdout.matchAll(/^invoice (\d+), numbered by (\w)$/gm)]
    // a call whose answer is lost with its node has taken a number
    const numbers = numbered.map(([, number]) => Number(number))
    assert.lengthOf(numbers, 10)
    assert.deepStrictEqual(numbers, numbers.toSorted((a, b) => a - b))
    assert.deepStrictEqual(numbers.slice(0, 5), [1, 2, 3, 4, 5])
    const [, killed] = /^(\w) is killed$/m.exec(stdout) ?? []
    assert.isTrue(numbered.slice(5).every(([, , node]) => node !== killed), stdout)
  }, 240_000)
})
