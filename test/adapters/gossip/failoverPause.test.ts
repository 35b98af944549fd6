import { expect, it } from "@effect/vitest"
import { FailoverPause } from "../../../adapters/gossip/failover/failoverPause.ts"
import { stub, times } from "../../support/stubs.ts"

const setUp = (isSynced: boolean, isPeerSynced: boolean) => {
  const timers: Array<() => void> = []
  const events: Array<string> = []
  const present = [{ id: "a", synced: true }, { id: "b", synced: isPeerSynced }]
  const pause = new FailoverPause(stub({
    members: () => ({ self: () => present[0], view: () => ({ present }) }),
    isSynced: () => isSynced,
    after: (_: number, run: () => void) => timers.push(run),
    thoughtDead: () => events.push("pause"),
    onCaughtUp: () => events.push("end")
  }))
  return { events, pause, timers }
}

it.each([[true, false, ["end"]], [true, true, []], [false, false, []]])(
  "only the latest timer ends the pause of the last synced node (self: %s, peer: %s)",
  (self, peer, end) => {
    const { events, pause, timers } = setUp(self, peer)
    times(2, () => pause.begin())
    timers[0]!()
    expect(events.splice(0)).toEqual(["pause", "pause"])
    timers[1]!()
    expect(events).toEqual(end)
  }
)

it.each([["dead", true, ["end"]], ["alive", false, ["end"]], ["suspect", true, []]])(
  "the pause ends with the loss of the last synced peer (%s, synced: %s)",
  (status, synced, end) => {
    const { events, pause } = setUp(true, false)
    pause.onMemberChanged(
      stub({ status, synced }),
      stub<Parameters<typeof pause.onMemberChanged>[0]>({ status: "alive", synced: true })
    )
    expect(events).toEqual(end)
  }
)
