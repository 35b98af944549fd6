// Nightly only.
// Further uses of the SQL stores of the releases before the latest. `latest/sql.real.test.ts` reads all their formats.
import { afterAll, assert, describe } from "@effect/vitest"
import { survivors } from "../cluster/harness.ts"
import { describeSqlUsesOf } from "./sqlStores.ts"
import { releasesSince } from "./version.ts"

describe.for(releasesSince("7371b6d").slice(0, -1))("[U2] uses of SQL stores", describeSqlUsesOf)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
