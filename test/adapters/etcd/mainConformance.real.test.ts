// The main cases of the conformance suite on a real etcd server.
import { mainCases } from "../../conformance/suite.ts"
import { conformanceOnEtcd } from "./conformance.ts"

conformanceOnEtcd(mainCases)
