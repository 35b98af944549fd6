import { expect, it } from "@effect/vitest"
import { encodeKeys } from "../../../adapters/etcd/keys.ts"

it.each([[{ key: "a" }, ["a"]], [{ from: "a", to: "c" }, ["a", "c"]], [{ prefix: "a/" }, ["a/", "a0"]], [{
  prefix: "ÿ"
}, ["\xc3\xbf", "\xc3\xc0"]], [{ prefix: "" }, ["\0", "\0"]]])("%j is encoded as etcd's range %j", (keys, range) => {
  expect(Object.values(encodeKeys(keys)).map((key) => atob(key))).toEqual(range)
})
