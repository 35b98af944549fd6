// Nightly only.
// The remaining cases of the conformance suite on a real PostgreSQL server.
import { otherCases } from "../../conformance/suite.ts"
import { conformanceOnPostgres } from "./conformance.ts"

conformanceOnPostgres(otherCases)
