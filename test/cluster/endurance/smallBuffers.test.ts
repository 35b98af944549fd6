// CI doesn't run the endurance test, so this test reports a constant that was renamed or changed.
import { expect, it } from "vitest"
import { root } from "../../../scripts/run.ts"
import { whyNot } from "../../mutants/copy.ts"
import { SMALL_BUFFERS } from "./smallBuffers.ts"

it("each buffer size that the endurance run reduces still exists in the source", () => {
  expect(whyNot(root, SMALL_BUFFERS)).toBeUndefined()
})
