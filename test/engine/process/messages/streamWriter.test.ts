// Tests what becomes of the changes that a reply stream makes to its process.
import { describe, expect, it } from "@effect/vitest"
import { ImmediateWriter, type StreamingProcess, StreamWriter } from "../../../../src/process/messages/streamWriter.ts"
import { CallError } from "../../../../src/SwormError.ts"
import { stub } from "../../../support/stubs.ts"

const checkpoint = () => ({ version: 5 })

it("in a process that doesn't store each turn, each change of a stream is protected from rollbacks at once", () => {
  const steps: Array<string> = []
  const writer = new ImmediateWriter(stub({ checkpoint }), { commitPartially: () => void steps.push("protected") })
  expect(writer.write(() => (steps.push("changed"), "result"))).toBe("result")
  expect(steps).toEqual(["changed", "protected"])
})

describe("in a process that stores each turn, a stream", () => {
  const open = () => {
    const image = { checkpoint, parts: { lastWrite: 0 } }
    const process = stub<StreamingProcess>({
      name: "p",
      image,
      state: {},
      status: "running",
      isFree: true,
      lifecycle: {}
    })
    const writer = Object.assign(new StreamWriter(process, stub({})), { advance: () => {} })
    return { image, process, writer }
  }

  it.each([
    ["is restarting", { status: "restarting" }, undefined],
    ["has restarted", { state: {} }, undefined],
    ["is frozen", { status: "frozen" }, undefined],
    ["is frozen, but still runs a handler", { status: "frozen", isFree: false }, "applied"],
    ["is frozen, but still ends its streams", { status: "frozen", lifecycle: { step: "streams" } }, "applied"]
  ])("whose process %s makes a change only if it can still be stored", (_, change, outcome) => {
    const { process, writer } = open()
    Object.assign(process, change)
    expect(writer.write(() => "applied")).toBe(outcome)
    expect(writer.isVoid).toBe(outcome === undefined)
  })

  it.each([[5, false], [6, true]])(
    "makes no change after a rollback to version %i, and has an effect: %s",
    (to, has) => {
      const { writer } = open()
      writer.write(() => {})
      writer.onRolledBack(to)
      expect([writer.write(() => "applied"), writer.hasEffect]).toEqual([undefined, has])
    }
  )

  it("remembers that it has written to a collection", () => {
    const { image, writer } = open()
    writer.write(() => {})
    expect(writer.hasWrittenEntries).toBe(false)
    writer.write(() => image.parts.lastWrite++)
    writer.write(() => {})
    expect(writer.hasWrittenEntries).toBe(true)
  })

  it("reports an unknown outcome once it has changed something", () => {
    const { writer } = open()
    const error = new CallError({ name: "p", reason: "NotRegistered", detail: "" })
    expect(writer.errorOf(error)).toBe(error)
    writer.write(() => {})
    expect(writer.errorOf(error)).toMatchObject({ reason: "OutcomeUnknown" })
  })
})
