// The SQL stores of the first release that has them. `unfinished.always.test.ts` and `../sql.shared.test.ts` read those of later ones.
import { afterAll, assert, describe } from "@effect/vitest"
import { survivors } from "../../cluster/harness.ts"
import { describeSqlStoresOf } from "../sqlStores.ts"

describe("[U2] SQL stores", () => describeSqlStoresOf("7371b6d"))

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
