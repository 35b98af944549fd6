// The main cases of the conformance suite on a real PostgreSQL server.
import { mainCases } from "../../conformance/suite.ts"
import { conformanceOnPostgres } from "./conformance.ts"

conformanceOnPostgres(mainCases)
