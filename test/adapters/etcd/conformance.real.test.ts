// Nightly only.
// The remaining cases of the conformance suite on a real etcd server.
import { otherCases } from "../../conformance/suite.ts"
import { conformanceOnEtcd } from "./conformance.ts"

conformanceOnEtcd(otherCases)
