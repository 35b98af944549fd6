import { expect, it } from "@effect/vitest"
import { parsePort } from "../../../adapters/cli/webPorts.ts"

it.each([["1", 1], ["65535", 65_535], ["0", undefined], ["65536", undefined], ["8e1", undefined], [
  undefined,
  undefined
]])("PORT=%s gives the port %s", (text, port) => expect(parsePort(text)).toBe(port))
