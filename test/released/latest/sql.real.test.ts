// The SQL stores of every release that has them.
import { afterAll, assert, describe } from "@effect/vitest"
import { survivors } from "../../cluster/harness.ts"
import { describeSqlStoresOf, describeSqlUsesOf } from "../sqlStores.ts"
import { latest, releasesSince } from "../version.ts"

describe.for(releasesSince("7371b6d"))("[U2] SQL stores", describeSqlStoresOf)
describe("[U2] uses of SQL stores", () => describeSqlUsesOf(latest))

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
