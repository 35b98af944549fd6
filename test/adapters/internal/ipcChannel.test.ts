// How `sworm run` asks a child program to shut down.
import type { ChildProcess } from "node:child_process"
import { EventEmitter } from "node:events"
import { assert, it } from "vitest"
import { leaveRequestOf } from "../../../adapters/internal/run/ipcChannel.ts"

it.each([
  ["has no node", "SIGTERM", []],
  ["has a node", "sworm:leave", ["sworm:listens", "a message of the user's"]],
  ["has stopped its node", "SIGTERM", ["sworm:listens", "sworm:stops-listening"]],
  ["has closed its channel", "SIGTERM", ["sworm:listens", "disconnect"]]
])("a child program that %s gets %s", (_, expected, events) => {
  const received: Array<string> = []
  const receive = (request: string): void => void received.push(request)
  const child = Object.assign(new EventEmitter(), { kill: receive, send: receive })
  const requestLeave = leaveRequestOf(child as unknown as ChildProcess)
  for (const event of events) child.emit(event === "disconnect" ? event : "message", event)
  requestLeave()
  assert.deepStrictEqual(received, [expected])
})
