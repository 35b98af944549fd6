import { expect, it } from "@effect/vitest"
import { countRunning, countsByNode } from "../../../../src/node/directory/runningNames.ts"
import type { Directory } from "../../../../src/node/directory/directory.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { stub } from "../../../support/stubs.ts"

const dead = sectionId("a", 1)
const counts = new Map([[dead, 1], [sectionId("a", 2), 2], [sectionId("b", 1), 4]])
const directory = stub<Directory>({
  isGone: (section: string) => section === dead,
  counts: () => counts
})

it("counts omit dead boots", () => {
  expect([countRunning(directory, "s"), countRunning(directory, "s", "a")]).toEqual([6, 2])
  expect([...countsByNode(directory, counts)]).toEqual([["a", 2], ["b", 4]])
})
