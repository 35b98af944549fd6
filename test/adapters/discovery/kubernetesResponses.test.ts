import { expect, it } from "@effect/vitest"
import { hostsOf, type Resource } from "../../../adapters/discovery/kubernetesResponses.ts"

const running = { phase: "Running", podIP: "a" }

it.each<[string, typeof Resource.Type, Array<string>]>([
  ["a running pod", { status: running }, ["a"]],
  ["a finished pod", { status: { ...running, phase: "Succeeded" } }, []],
  ["a terminating pod", { status: running, metadata: { deletionTimestamp: "2030" } }, []],
  ["a pod without an address", { status: { ...running, podIP: "" } }, []],
  ["null fields", { status: null, endpoints: [{ addresses: null, conditions: null }] }, []],
  ["endpoints with several addresses", { endpoints: [{ addresses: ["a", "b"] }, { addresses: ["c"] }] }, ["a", "c"]],
  ["a terminating endpoint", { endpoints: [{ addresses: ["a"], conditions: { terminating: true } }] }, []]
])("The hosts to dial for %s", (_, resource, hosts) => expect(hostsOf(resource)).toEqual(hosts))
