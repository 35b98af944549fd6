// A node that can't renew its lease stops its processes before others can take the names.
import { describe } from "@effect/vitest"
import { itVirtual } from "../../support/virtualTime.ts"
import { memoryBed } from "./beds.ts"
import { casesOfLostLease } from "./leaseLost.ts"

describe("a node that has lost its lease", () => casesOfLostLease(itVirtual, memoryBed))
