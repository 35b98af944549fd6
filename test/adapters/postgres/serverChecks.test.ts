// Which readers of a server's log are standbys, and whether commits wait for them.
import { assert, it } from "@effect/vitest"
import { replicationWarning, type WalReader } from "../../../adapters/postgres/serverChecks.ts"

const physical = (name: string): WalReader => ({ name, isLogical: false })
const debezium: WalReader = { name: "Debezium Streaming", isLogical: true }
const [a, b] = [physical("a"), physical("B-2")]
const ASYNCHRONOUS = "has a standby that is not synchronous"

const cases: ReadonlyArray<readonly [setting: string, readers: ReadonlyArray<WalReader>, warning: string | undefined]> =
  [
    ["", [], undefined],
    ["", [debezium], undefined],
    ["*", [debezium], undefined],
    ["", [physical("pg_basebackup"), physical("pg_receivewal")], undefined],
    ["", [a], ASYNCHRONOUS],
    ["", [a, debezium, b], `like 'ANY 1 ("a", "B-2")'`],
    ["ANY 1 (*)", [a, b], undefined],
    ["A", [a, b, debezium], undefined],
    ['c,"b-2"', [b], undefined],
    ["first 1(c, a)", [a], undefined],
    ["2 (c, d)", [physical("2")], ASYNCHRONOUS],
    ["ANY 1 (c)", [physical("any")], ASYNCHRONOUS],
    ['"Debezium Streaming"', [a, debezium], ASYNCHRONOUS],
    ["ANY 1 (*)", [a, debezium], 'also selects "Debezium Streaming"'],
    ["*", [a, physical("pg_receivewal")], 'also selects "pg_receivewal"']
  ]

it("a server is warned about only if a failover to a standby may lose commits", () => {
  for (const [setting, readers, expected] of cases) {
    const [warning, what] = [replicationWarning(setting, readers), JSON.stringify([setting, readers])]
    if (expected === undefined) assert.isUndefined(warning, what)
    else assert.include(warning ?? "", expected, what)
  }
})
