import { expect, it, onTestFinished, vi } from "vitest"
import * as Y from "yjs"
import * as Yjs from "@sworm/sworm/yjs"

const failureOf = (probe: string): unknown => expect.stringContaining(`probe "${probe}"`)

it("Yjs.implement warns only if Yjs lacks a field on which Sworm relies", () => {
  onTestFinished(() => void vi.restoreAllMocks())
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  Yjs.implement(Yjs.room("Doc"))
  expect(warn).not.toHaveBeenCalled()
  vi.spyOn(Y.Doc.prototype, "transact").mockImplementation((run) => run({} as Y.Transaction))
  Yjs.implement(Yjs.room("Doc"))
  expect(warn).toHaveBeenCalledExactlyOnceWith(failureOf("Yjs fields"))
})
