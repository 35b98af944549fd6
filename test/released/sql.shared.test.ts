// The SQL stores of the releases after 7371b6d. Each takes about half a minute, so they are not in `latest/sql.always.test.ts`.
import { afterAll, assert, describe } from "@effect/vitest"
import { survivors } from "../cluster/harness.ts"
import { describeSqlStoresOf } from "./sqlStores.ts"
import { releasesSince } from "./version.ts"

describe.for(releasesSince("9e2a6c6"))("[U2] SQL stores", describeSqlStoresOf)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
