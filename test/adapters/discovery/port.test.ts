import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { checkedPort } from "../../../adapters/discovery/port.ts"
import { logged } from "../../support/logged.ts"

const readTwice = (port: number) => {
  const { effect, lines } = logged(checkedPort("dns", port))
  return [Effect.runSync(effect), Effect.runSync(effect), lines.length]
}

it.each([1, 65_535])("The port %d is accepted", (port) => expect(readTwice(port)).toEqual([port, port, 0]))

it.each([0, 1.5, 65_536])("The port %d is ignored with one warning", (port) => {
  expect(readTwice(port)).toEqual([undefined, undefined, 1])
})
