/** Regression histories: shortened scripts from the simulation, each of which has shown a fault. */
import type * as FaultScripts from "../support/faultScripts.ts"
import { excuses as epochExcuses } from "./checkers/epochs.ts"
import { excuses } from "./checkers/kept.ts"
import type { Operation } from "./operations.ts"
import { type Plan, planOf, type Script } from "./simulate.ts"

type Step = FaultScripts.Step<Operation>

const start = (atMs: number, ...nodes: ReadonlyArray<string>): Array<Step> =>
  nodes.map((node) => ({ atMs, fault: { _tag: "Start", node } }))
const fault = (atMs: number, fault: FaultScripts.Fault): Step => ({ atMs, fault })
const ask = (atMs: number, node: string, operation: Operation): Step => ({ atMs, node, operation })
const register = (atMs: number, node: string, sworm: Operation["sworm"], name: string): Step =>
  ask(atMs, node, { _tag: "Register", sworm, name })
const unregister = (atMs: number, node: string, sworm: Operation["sworm"], name: string): Step =>
  ask(atMs, node, { _tag: "Unregister", sworm, name })
const add = (atMs: number, node: string, sworm: Operation["sworm"], name: string, message: number): Step =>
  ask(atMs, node, { _tag: "Add", sworm, name, messages: [message] })
const move = (atMs: number, node: string, sworm: Operation["sworm"], name: string, to: string): Step =>
  ask(atMs, node, { _tag: "Move", sworm, name, to })
const lease = (atMs: number, node: string, tag: "Lease" | "Renew", sworm: Operation["sworm"], name: string): Step =>
  ask(atMs, node, { _tag: tag, sworm, name })
const link = (atMs: number, node: string, sworm: Operation["sworm"], name: string, ...others: Array<string>): Step =>
  ask(atMs, node, { _tag: "Link", sworm, name, others, strategy: "one_for_all" })
const cut = (atMs: number, from: string, to: string): Step => fault(atMs, { _tag: "Cut", from, to })
const part = (atMs: number, ...sides: ReadonlyArray<ReadonlyArray<string>>): Step =>
  fault(atMs, { _tag: "Part", sides })
const on = (atMs: number, tag: "Crash" | "Start" | "Leave" | "Hold" | "Release", node: string): Step =>
  fault(atMs, { _tag: tag, node })

const plan = (seed: number, count: number, script: Script): Plan => ({
  seed,
  nodes: Array.from({ length: count }, (_, index) => `n${index + 1}`),
  script
})

const byTime = (a: Step, b: Step): number => a.atMs - b.atMs

/** Of four linked processes, "ibis" crashes where the clock is ahead, and "kite" at this time elsewhere. */
const failingTogether = (atMs: number): Array<Step> => [
  ...start(271, "n3"),
  ...start(866, "n4"),
  ...start(893, "n2"),
  ...start(899, "n1"),
  ...start(1097, "n5"),
  register(4965, "n5", "Cells", "jay"),
  register(4965, "n5", "Cells", "kite"),
  register(4965, "n1", "Cells", "hen"),
  register(4965, "n2", "Cells", "ibis"),
  link(5216, "n4", "Cells", "jay", "kite", "hen", "ibis"),
  fault(6995, { _tag: "Jump", node: "n2", byMs: 323_550 }),
  fault(12_562, {
    _tag: "Weather",
    weather: { delay: { minMs: 0.2, maxMs: 250 }, loss: 0, duplication: 0, reordering: 0 }
  }),
  ask(13_159, "n2", { _tag: "Crash", sworm: "Cells", name: "ibis" }),
  ask(atMs, "n4", { _tag: "Crash", sworm: "Cells", name: "kite" })
]

/** The regressions that catch a mutant, which `npm test` runs. */
export const quickRegressions: typeof regressions = [
  {
    what: "with a quorum, a name waited for ever for a dead member to stop, which then turned out to have left",
    ...plan(6_001_635, 5, [
      ...start(0, "n1", "n2", "n3", "n4", "n5"),
      register(1260, "n3", "Guarded", "ant"),
      on(1837, "Hold", "n2"),
      on(3598, "Leave", "n4"),
      on(5391, "Leave", "n1"),
      on(6725, "Leave", "n2"),
      on(8603, "Hold", "n4"),
      on(10_501, "Start", "n4"),
      ask(10_561, "n1", { _tag: "Crash", sworm: "Cells", name: "ibis" })
    ])
  }
]

export const regressions: ReadonlyArray<Plan & { readonly what: string }> = [
  {
    what: "a stream that waited for its slow reader was never closed when its node left",
    ...plan(2_008_844, 5, [
      ...start(0, "n1", "n2", "n3"),
      register(1500, "n2", "Roamers", "lynx"),
      ask(4779, "n3", {
        _tag: "Read",
        sworm: "Roamers",
        name: "lynx",
        message: 5,
        count: 40,
        takes: 41,
        everyMs: 5,
        pauseMs: 20
      }),
      on(5059, "Leave", "n2")
    ])
  },
  {
    what: "requests that nodes sent each other at the same times repeated for ever, since each round found new ones",
    ...plan(9_000_410, 5, [
      ...start(0, "n1", "n2", "n4", "n5"),
      ask(9388, "n4", { _tag: "Slow", sworm: "Cells", name: "cat", message: 79 }),
      ask(9536, "n5", {
        _tag: "Together",
        does: "Register",
        sworm: "Roamers",
        name: "cat",
        others: ["bee", "dog", "ant"]
      }),
      on(10_395, "Crash", "n2"),
      fault(14_500, { _tag: "Heal" })
    ])
  },
  {
    what: "a copy that had once nearly been superseded ended without its state when it was superseded later",
    ...plan(1_004_093, 5, [
      ...start(9, "n5"),
      ...start(68, "n2"),
      ...start(113, "n4"),
      ...start(256, "n3"),
      ...start(438, "n1"),
      ask(1451, "n1", { _tag: "Join", sworm: "Cells", name: "cat", group: "blue" }),
      register(13_572, "n5", "Cells", "ant"),
      part(45_540, ["n5"], ["n3", "n4"], ["n1", "n2"]),
      ask(53_220, "n4", { _tag: "Add", sworm: "Guarded", name: "bee", messages: [46, 47, 48] }),
      add(60_204, "n4", "Cells", "ant", 82),
      part(190_764, ["n3"], ["n1", "n2", "n4", "n5"]),
      fault(202_212, { _tag: "Heal" }),
      on(249_996, "Hold", "n1"),
      ask(265_548, "n3", { _tag: "Add", sworm: "Cells", name: "elk", messages: [13, 14] })
    ])
  },
  {
    what: "a linked process did not follow a failure that it didn't know yet when the link was declared again",
    ...plan(1_007_678, 5, [
      ...start(0, "n1", "n2", "n3", "n4", "n5"),
      register(5192, "n3", "Cells", "hen"),
      register(5192, "n4", "Cells", "jay"),
      link(5842, "n1", "Cells", "hen", "jay"),
      cut(7435, "n5", "n2"),
      ask(8070, "n4", { _tag: "Crash", sworm: "Cells", name: "hen" }),
      link(9259, "n3", "Cells", "hen", "jay")
    ])
  },
  {
    what: "a node that was declared dead repeatedly stepped back, though a sworm had no quorum without it",
    ...plan(1_005_387, 5, [
      ...start(131, "n1"),
      ...start(133, "n5"),
      ...start(260, "n4"),
      register(1863, "n5", "Guarded", "cat"),
      part(2203, ["n1", "n3"], ["n4"], ["n2", "n5"]),
      fault(5508, { _tag: "Heal" }),
      part(7437, ["n3", "n4"], ["n1", "n2", "n5"]),
      fault(12_132, { _tag: "Heal" }),
      part(13_288, ["n5"], ["n1", "n2", "n3", "n4"]),
      fault(24_864, { _tag: "Heal" })
    ])
  },
  {
    what: "a suspended node ended a lease that had been renewed elsewhere meanwhile",
    ...plan(1_008_591, 5, [
      ...start(0, "n1", "n3", "n4"),
      lease(8022, "n3", "Lease", "Cells", "gnu"),
      on(10_763, "Hold", "n4"),
      lease(15_532, "n3", "Renew", "Cells", "gnu"),
      move(15_925, "n1", "Cells", "gnu", "n4"),
      on(16_459, "Release", "n4"),
      lease(17_034, "n3", "Renew", "Cells", "gnu")
    ])
  },
  {
    what: "a suspended node did the same after it had become the name's registrar",
    ...plan(2348, 3, [
      ...start(256, "n2"),
      ...start(377, "n1"),
      ...start(430, "n3"),
      register(2152, "n3", "Cells", "dog"),
      on(3192, "Hold", "n1"),
      add(3364, "n2", "Cells", "dog", 367),
      on(5325, "Hold", "n3"),
      unregister(5714, "n2", "Cells", "dog"),
      on(7692, "Release", "n1"),
      on(8360, "Hold", "n1"),
      on(10_544, "Release", "n3"),
      register(12_949, "n2", "Cells", "dog")
    ])
  },
  {
    what: "an unregister whose response was lost told its caller that the name didn't exist",
    ...plan(6, 5, [
      ...start(35, "n2", "n4", "n5"),
      register(11_615, "n5", "Roamers", "cat"),
      cut(12_902, "n2", "n5"),
      unregister(13_091, "n5", "Roamers", "cat"),
      on(20_592, "Release", "n1")
    ])
  },
  {
    what: "[H21] a call that was sent again after its deadline was executed twice",
    ...plan(223, 5, [
      ...start(239, "n4", "n1", "n5", "n2"),
      register(4792, "n2", "Cells", "ant"),
      on(8681, "Hold", "n1"),
      add(9130, "n5", "Cells", "ant", 175),
      on(10_826, "Hold", "n5"),
      on(12_870, "Release", "n1"),
      on(17_984, "Release", "n5")
    ])
  },
  {
    what: "[H17] a copy below the end of another was visible: epochs went back",
    ...plan(5335, 3, [
      part(0, ["n1"], ["n2", "n3"]),
      ...start(377, "n3", "n2", "n1"),
      register(2568, "n1", "Cells", "elk"),
      register(5264, "n3", "Cells", "elk"),
      unregister(5970, "n1", "Cells", "elk")
    ])
  },
  {
    what: "[H8] two starts of one name on one node had the same epoch, and therefore the same fencing token",
    ...plan(6097, 7, [
      ...start(61, "n5", "n1", "n7", "n3", "n4", "n2"),
      part(2738, ["n2", "n3", "n5"], ["n1"], ["n4", "n6", "n7"]),
      register(4096, "n4", "Cells", "bee"),
      register(4179, "n5", "Cells", "bee"),
      unregister(4292, "n1", "Cells", "bee"),
      add(5028, "n5", "Cells", "bee", 7)
    ])
  },
  {
    what: "two nodes waited for each other to copy the tombstones of a dead one",
    ...plan(10_187, 3, [
      ...start(0, "n2", "n3"),
      ask(8347, "n2", { _tag: "Put", sworm: "Cells", name: "dog", value: 94 }),
      ask(11_056, "n2", { _tag: "Put", sworm: "Roamers", name: "ant", value: 262 }),
      ask(11_111, "n2", { _tag: "Put", sworm: "Cells", name: "dog", value: 283 }),
      ...start(12_319, "n1"),
      on(12_495, "Leave", "n2")
    ])
  },
  {
    what: "a section was dropped at an old version, and its later updates were refused for ever",
    ...plan(20_215, 4, [
      part(0, ["n1", "n2", "n3"], ["n4"]),
      ...start(0, "n1", "n2", "n3", "n4"),
      register(1438, "n4", "Roamers", "bee"),
      register(2018, "n4", "Roamers", "elk"),
      register(5593, "n2", "Roamers", "elk"),
      fault(6073, { _tag: "Heal" }),
      register(7391, "n2", "Roamers", "cat"),
      cut(7568, "n2", "n3"),
      register(9127, "n1", "Roamers", "ant"),
      on(12_747, "Crash", "n1"),
      on(13_186, "Crash", "n2")
    ])
  },
  {
    what: "a peer that was forgotten between its connection and its first message was never synchronised",
    ...plan(50_403, 5, [
      fault(6783, { _tag: "Weather", weather: { delay: { minMs: 0.2, maxMs: 250 } } }),
      ...start(7318, "n5"),
      register(7874, "n5", "Cells", "elk"),
      ...start(9025, "n4"),
      add(9399, "n1", "Cells", "ant", 100)
    ])
  },
  {
    what: "[H12] a registration whose response was lost was refused because of one that had ended on the new node",
    ...plan(116, 3, [
      ...start(501, "n1"),
      ...start(1091, "n2"),
      ...start(1421, "n3"),
      cut(2784, "n1", "n3"),
      register(4561, "n2", "Guarded", "elk"),
      cut(8323, "n2", "n1"),
      unregister(9748, "n2", "Guarded", "elk"),
      register(10_890, "n1", "Guarded", "elk"),
      fault(22_555, { _tag: "Mend", from: "n2", to: "n1" })
    ])
  },
  {
    what: "[H20] a prepared copy served when its source was declared dead, before that had stopped",
    ...plan(116, 3, [
      ...start(501, "n1"),
      ...start(1091, "n2"),
      register(1149, "n2", "Guarded", "ant"),
      ...start(1421, "n3"),
      move(2236, "n3", "Guarded", "ant", "n3"),
      cut(2784, "n1", "n3"),
      move(4326, "n3", "Guarded", "ant", "n1"),
      cut(4378, "n2", "n3"),
      move(6071, "n2", "Guarded", "cat", "n3")
    ])
  },
  {
    what: "[H20] a failed move raised an epoch that no other node knew, and the continuing copy stayed below it",
    ...plan(504, 3, [
      ...start(608, "n2"),
      ...start(820, "n3"),
      ...start(1154, "n1"),
      part(4815, ["n1", "n3"], ["n2"]),
      register(4825, "n3", "Guarded", "bee"),
      fault(5687, { _tag: "Heal" }),
      on(8016, "Hold", "n1"),
      on(11_286, "Release", "n1"),
      part(11_610, ["n1"], ["n2", "n3"]),
      part(12_922, ["n2"], ["n1", "n3"]),
      fault(13_947, { _tag: "Mend", from: "n2", to: "n1" }),
      fault(20_911, { _tag: "Heal" })
    ])
  },
  {
    what: "[H23] a copy raised its epoch while it was being moved: both nodes released it for the other",
    ...plan(136, 5, [
      ...start(128, "n4"),
      ...start(149, "n1"),
      ...start(501, "n3"),
      ...start(690, "n5"),
      ...start(1218, "n2"),
      part(3322, ["n1", "n4", "n5"], ["n2", "n3"]),
      fault(8201, { _tag: "Weather", weather: { delay: { minMs: 0.2, maxMs: 20 } } }),
      register(9283, "n5", "Cells", "elk"),
      fault(11_951, { _tag: "Heal" }),
      on(12_636, "Release", "n1")
    ])
  },
  {
    what: "linked processes restarted when their link was declared again",
    ...plan(116, 3, [
      ...start(501, "n1"),
      ...start(1421, "n3"),
      register(6416, "n3", "Cells", "kite"),
      register(6416, "n1", "Cells", "ibis"),
      link(7332, "n1", "Cells", "kite", "ibis"),
      link(12_452, "n3", "Cells", "kite", "ibis")
    ])
  },
  {
    what: "a linked process on a suspended node followed those that had followed it, and lost its state",
    ...plan(10_140, 5, [
      ...start(0, "n1", "n4", "n5"),
      register(3287, "n5", "Cells", "cat"),
      register(6239, "n4", "Cells", "ant"),
      link(6803, "n1", "Cells", "ant", "cat"),
      on(8280, "Hold", "n1"),
      on(16_441, "Release", "n4")
    ])
  },
  {
    what: "a lease that lapsed on one side of a split ended the name on the other side, where it was renewed",
    ...plan(201, 5, [
      ...start(0, "n1", "n2", "n3", "n4"),
      lease(11_317, "n4", "Lease", "Roamers", "gnu"),
      move(12_842, "n2", "Roamers", "gnu", "n3"),
      part(13_167, ["n1", "n2", "n4"], ["n3", "n5"]),
      lease(17_497, "n4", "Renew", "Roamers", "gnu"),
      lease(18_527, "n4", "Renew", "Roamers", "gnu"),
      lease(19_557, "n4", "Renew", "Roamers", "gnu"),
      fault(20_213, { _tag: "Heal" }),
      lease(20_587, "n4", "Renew", "Roamers", "gnu")
    ])
  },
  {
    what: "a suspended node found a lapsed lease, and ended what others had taken over and renewed",
    ...plan(205, 3, [
      ...start(0, "n2", "n3"),
      lease(4689, "n2", "Lease", "Roamers", "gnu"),
      on(5425, "Hold", "n3"),
      lease(7044, "n2", "Renew", "Roamers", "gnu"),
      on(7736, "Release", "n3"),
      lease(7829, "n2", "Renew", "Roamers", "gnu")
    ])
  },
  {
    what:
      "a caller that had renewed a lease was cut off from it on a side where it had lapsed, which counted as a loss",
    ...plan(41_134, 5, [
      ...start(0, "n1", "n2", "n3", "n4", "n5"),
      lease(2957, "n1", "Lease", "Roamers", "gnu"),
      part(3867, ["n1", "n4", "n5"], ["n2", "n3"]),
      lease(3990, "n1", "Renew", "Roamers", "gnu"),
      lease(6056, "n1", "Renew", "Roamers", "gnu"),
      lease(8122, "n1", "Renew", "Roamers", "gnu"),
      lease(10_912, "n5", "Renew", "Roamers", "gnu"),
      fault(11_556, { _tag: "Heal" }),
      part(11_584, ["n2", "n5"], ["n1", "n3", "n4"]),
      lease(11_778, "n5", "Renew", "Roamers", "gnu"),
      fault(24_084, { _tag: "Heal" })
    ])
  },
  {
    what: "a suspended node that only a forgotten one knew wasn't forgotten: its copy continued at an old epoch",
    ...plan(404_593, 5, [
      ...start(122, "n4"),
      ...start(321, "n5"),
      ...start(360, "n1"),
      register(179_868, "n4", "Cells", "bee"),
      part(180_060, ["n3", "n4", "n5"], ["n1", "n2"]),
      register(216_828, "n1", "Cells", "elk"),
      ...start(220_932, "n2"),
      unregister(242_868, "n5", "Cells", "bee"),
      on(278_580, "Hold", "n2"),
      fault(356_580, { _tag: "Heal" }),
      on(504_708, "Release", "n2")
    ])
  },
  {
    what: "two linked processes failed at the same time on nodes whose clocks differed: the others followed only one",
    ...plan(404_444, 5, failingTogether(13_160))
  },
  {
    what: "a linked process that moved while two others failed on nodes whose clocks differed followed only one",
    ...plan(7, 5, [...failingTogether(13_270), move(13_239, "n5", "Cells", "hen", "n3")].sort(byTime))
  },
  {
    what: "a link that arrived after an unlink made a process restart again for a failure that it had followed",
    ...plan(2, 5, [
      ...start(227, "n2"),
      ...start(550, "n3"),
      ...start(600, "n4"),
      ...start(683, "n5"),
      ...start(1324, "n1"),
      fault(3799, {
        _tag: "Weather",
        weather: { delay: { minMs: 0.2, maxMs: 250 }, loss: 0, duplication: 0, reordering: 0 }
      }),
      register(6209, "n5", "Cells", "hen"),
      register(6209, "n4", "Cells", "kite"),
      register(6209, "n5", "Cells", "ibis"),
      link(6501, "n1", "Cells", "hen", "kite", "ibis"),
      on(12_577, "Hold", "n5"),
      link(13_938, "n3", "Cells", "hen", "kite", "ibis"),
      move(14_228, "n2", "Cells", "ibis", "n5"),
      ask(14_472, "n2", { _tag: "Unlink", sworm: "Cells", name: "ibis" }),
      on(17_577, "Release", "n5")
    ])
  },
  {
    what: "with a quorum, the next copy began below the epochs of restarts on the side of a split that had to stop",
    ...plan(2182, 5, [
      ...start(275, "n3"),
      ...start(575, "n2"),
      ...start(939, "n1"),
      ...start(1234, "n5"),
      register(4338, "n1", "Guarded", "ibis"),
      part(13_091, ["n2"], ["n1", "n3", "n5"]),
      ask(14_229, "n2", { _tag: "Crash", sworm: "Guarded", name: "ibis" }),
      ask(14_243, "n2", { _tag: "Crash", sworm: "Guarded", name: "ibis" }),
      fault(23_832, { _tag: "Heal" })
    ])
  },
  {
    what: "a name whose node died before `register` returned awaited its failover, which counted as a stale read",
    ...plan(5_005_108, 5, [
      ...start(14, "n5"),
      ...start(107, "n1"),
      ...start(135, "n3"),
      ...start(460, "n4"),
      cut(3311, "n5", "n4"),
      register(3489, "n4", "Cells", "dog"),
      cut(11_029, "n1", "n3"),
      on(13_216, "Crash", "n5"),
      on(22_131, "Start", "n5")
    ])
  },
  {
    what: "three nodes met after a long split and all rejoined: the last one stopped the only copies",
    // the whole script: most of its steps are needed for the race
    ...planOf(9_104_193, { nodes: 3, steps: 100 })
  }
]

/** A seed whose `Cells` have `"eachCall"` snapshots. */
const EACH_CALL = 1
/** One that also evicts dead nodes early. */
const EVICTING = 43

const crash = (atMs: number, node: string): Step => ask(atMs, node, { _tag: "Crash", sworm: "Cells", name: "ant" })

/** During a split, "ant" is registered on both sides, and reaches the higher epoch on that of n2. */
const rivals: Script = [
  register(20_000, "n1", "Cells", "ant"),
  register(20_000, "n2", "Cells", "ant"),
  crash(21_000, "n2"),
  crash(22_000, "n2")
]

/** A name ends on the side of n1, which therefore evicts n2. */
const evicting: Script = [register(24_000, "n1", "Cells", "bee"), unregister(25_000, "n1", "Cells", "bee")]

const heal = (atMs: number): Step => fault(atMs, { _tag: "Heal" })

/** "ant" is registered, and acknowledges a change. */
const changed: Script = [register(3000, "n1", "Cells", "ant"), add(4000, "n1", "Cells", "ant", 1)]

/** Histories that break a promise in a way that the guarantees except. Each needs its excuse. */
export const excused: ReadonlyArray<Plan & { readonly excuse: string }> = [
  {
    excuse: excuses.all,
    ...plan(EACH_CALL, 2, [
      ...start(0, "n1", "n2"),
      ...changed,
      on(5000, "Crash", "n2"),
      on(15_000, "Crash", "n1"),
      ...start(16_000, "n1", "n2"),
      register(20_000, "n1", "Cells", "ant")
    ])
  },
  {
    excuse: excuses.many,
    ...plan(EACH_CALL, 4, [
      ...start(0, "n1", "n2", "n3", "n4"),
      ...changed,
      // the holder and its replicas
      ...["n1", "n3", "n4"].map((node) => on(5000, "Crash", node))
    ])
  },
  {
    excuse: excuses.evicted,
    ...plan(EVICTING, 2, [
      ...start(0, "n1", "n2"),
      part(3000, ["n1"], ["n2"]),
      ...rivals,
      add(23_000, "n2", "Cells", "ant", 1),
      ...evicting,
      heal(100_000)
    ])
  },
  {
    excuse: epochExcuses.evicted,
    ...plan(EVICTING, 2, [
      ...start(0, "n1", "n2"),
      part(3000, ["n1"], ["n2"]),
      ...rivals,
      unregister(23_000, "n2", "Cells", "ant"),
      ...evicting,
      heal(400_000)
    ])
  },
  {
    excuse: epochExcuses.apart,
    ...plan(EVICTING, 3, [
      part(0, ["n1"], ["n2", "n3"]),
      ...start(0, "n1", "n2", "n3"),
      ...rivals,
      unregister(23_000, "n2", "Cells", "ant"),
      heal(400_000)
    ])
  },
  {
    excuse: epochExcuses.rejoining,
    ...plan(EVICTING, 2, [
      ...start(0, "n1", "n2"),
      part(3000, ["n1"], ["n2"]),
      ...rivals,
      ...evicting,
      // epochs are observed before each step, and this one is low for a few ms
      ...Array.from({ length: 2500 }, (_, index) => heal(100_000 + index))
    ])
  }
]

/** Both nodes are replaced, one after the other: by leaves in quick succession, or by crashes with time to recover. */
export const rollingRestarts = ([["Leave", 1500], ["Crash", 8000]] as const).map(([how, stepMs]) => ({
  how,
  ...plan(EACH_CALL, 2, [
    ...start(0, "n1", "n2"),
    ...changed,
    on(5000, how, "n1"),
    ...start(5000 + stepMs, "n1"),
    on(5000 + 2 * stepMs, how, "n2"),
    ...start(5000 + 3 * stepMs, "n2")
  ])
}))
