// Nightly only.
// The pods of the Kubernetes manifests survive a kill and a rollout. They take turns in using the commands of the three images.
import { Effect } from "effect"
import { randomUUID } from "node:crypto"
import { expect } from "vitest"
import { withSystemDns } from "../adapters/discovery/systemDns.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { needing, onLinux } from "../support/needs.ts"
import { container, deployment, gossipContainer } from "./manifests.ts"
import { type Pod, podStarter, type StartPod } from "./pods.ts"

const killAndReplace = async (
  start: StartPod,
  token: string,
  backend: string,
  kind: "Deployment" | "StatefulSet"
): Promise<{ count: number; pods: ReadonlyArray<Pod> }> => {
  const pods = await Promise.all(Array.from({ length: deployment.replicas! }, () => start()))
  expect(pods).toHaveLength(3)
  let count = 0
  const metrics = { httpGet: { ...container.readinessProbe!.httpGet!, path: "/metrics" } }
  for (const pod of pods) {
    expect(pod.output).toContain(backend)
    expect(pod.output).not.toContain("WARN")
    expect(await pod.status(metrics)).toBe(401)
    expect(await pod.status(metrics, { headers: { authorization: `Bearer ${token}` } })).toBe(200)
    await pod.counts("POST", ++count)
  }

  const killed = pods.shift()!
  await killed.stop("SIGKILL")
  pods.push(await start(kind === "StatefulSet" ? killed.id : undefined))
  for (const pod of pods) await pod.counts("POST", ++count)

  // a rollout, with calls while each old pod leaves
  for (const old of [...pods]) {
    pods.shift()
    if (kind === "Deployment") pods.push(await start())
    const stopped = old.stop()
    while (!old.hasEnded) await pods.at(-1)!.counts("POST", ++count)
    expect(await stopped, old.output).toBe(0)
    if (kind === "StatefulSet") pods.push(await start(old.id))
  }
  for (const pod of pods) await pod.counts("GET", count)
  return { count, pods }
}

needing(withPostgres, onLinux).live(
  "the pods of the Kubernetes manifest keep every count when one is killed, and all are replaced",
  Effect.fnUntraced(function* () {
    const secrets = { database: (yield* startServer()).url, secret: randomUUID(), token: randomUUID() }
    const start = yield* podStarter("main.ts", container.env!, secrets)
    yield* Effect.promise(async () => {
      const { count, pods } = await killAndReplace(start, secrets.token, "the strict backend", "Deployment")
      // without any node, only the database has the counts
      for (const pod of pods) expect(await pod.stop(), pod.output).toBe(0)
      await (await start()).counts("GET", count)
    })
  }),
  240_000
)

needing(withSystemDns).live(
  "the pods of the manifest for gossip keep every count in the same way, without a database",
  Effect.fnUntraced(function* () {
    const secrets = { secret: randomUUID(), token: randomUUID() }
    const start = yield* podStarter("gossip.ts", gossipContainer.env!, secrets)
    yield* Effect.promise(() => killAndReplace(start, secrets.token, "gossip", "StatefulSet"))
  }),
  240_000
)
