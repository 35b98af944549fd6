/** Once the cluster has settled, all nodes see the same members, holders, epochs and groups. */
import { Membership } from "@sworm/sworm"
import { Effect } from "effect"
import { type Node, sworm } from "../nodes.ts"
import { swormIds } from "../operations.ts"
import type { World } from "../simulate.ts"
import type { Checker } from "./checker.ts"

const membersOf = (world: World, node: Node): string =>
  (world.look(node, Effect.flatMap(Membership.Membership, ({ members }) => members)) ?? [])
    .filter(({ status }) => status === "alive").map(({ id }) => id).sort().join()

const namesOf = (world: World, node: Node): string =>
  swormIds.map((id) => {
    const refs = world.look(node, Effect.flatMap(sworm(id), (client) => client.running().registered)) ?? []
    return `${id}: ${refs.map(({ epoch, name, node: at }) => `${name} at ${at}@${epoch}`).join(", ")}`
  }).join("; ")

const groupsOf = (world: World, node: Node): string =>
  swormIds.map((id) => {
    const groups = Effect.flatMap(sworm(id), (client) =>
      Effect.flatMap(client.running().groups, (all) =>
        Effect.forEach(all, (group) =>
          Effect.map(client.running().members(group), (refs) =>
            `${group} of ${
              refs.map(({ name }) =>
                name
              ).join(", ")
            }`))))
    return `${id}: ${(world.look(node, groups) ?? []).join("; ")}`
  }).join(". ")

const differences = (world: World, what: string, see: (node: Node) => string): ReadonlyArray<string> => {
  const views = new Map<string, Array<string>>()
  for (const node of world.ready) {
    const view = see(node)
    views.set(view, [...views.get(view) ?? [], node.id])
  }
  return views.size <= 1
    ? []
    : [`${what} differ: ${[...views].map(([view, at]) => `${at.join()} see ${view}`).join(" | ")}`]
}

export const views: Checker = {
  name: "views",
  quiet: (world, _, judge) => {
    const running = world.running.map(({ id }) => id).sort().join()
    const wrong = world.ready.filter((node) => membersOf(world, node) !== running)
    const violations = [
      ...world.ready.length === world.running.length ? [] : ["members: a node is not ready"],
      ...wrong.map((node) => `members: ${node.id} sees ${membersOf(world, node)} instead of ${running}`),
      ...differences(world, "names", (node) => namesOf(world, node)),
      ...differences(world, "groups", (node) => groupsOf(world, node))
    ]
    return world.running.length === 0 ? [] : judge({ unit: "clusters", id: world, violations })
  }
}
