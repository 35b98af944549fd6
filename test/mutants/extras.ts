/** Faults in links, leases and streams. */
import { edit, type Mutant } from "./mutant.ts"

const leases = "src/registry/leases.ts"
const streams = "src/messaging/calls/streams.ts"

export const extraMutants: ReadonlyArray<Mutant> = [
  {
    id: "failures-not-followed",
    what: "a process doesn't restart when a linked one has crashed",
    rule: "links",
    edits: edit(
      "src/supervisor/links.ts",
      "linkedFailures.mustRestart(process, link) && process.isMovable",
      "false"
    ),
    seeds: [3],
    test: ["test/engine/supervisor/links.test.ts", "declared again"]
  },
  {
    id: "followers-followed",
    what: "a restart because of a link counts as a failure: a process restarts because of itself",
    rule: "links, H6",
    edits: edit(
      "src/node/linkedFailures.ts",
      "isSameLink(otherLink, link) ? otherLink.failed :",
      "isSameLink(otherLink, link) ? otherLink.answered :"
    ),
    seeds: [1],
    test: [
      "test/engine/supervisor/links.test.ts",
      "[H6] keep their state if their node was wrongly declared dead, though others have restarted"
    ]
  },
  {
    id: "declared-as-failure",
    what: "declaring a link again counts as a failure of its processes",
    rule: "links",
    edits: edit(
      "src/protocol/rules/claimExtras.ts",
      "return { ...link, failed: previousLink.failed, answered }",
      "return { ...link, failed: link.answered, answered }"
    ),
    seeds: [8],
    test: ["test/engine/supervisor/links.test.ts", "declared again"]
  },
  {
    id: "renewals-not-minded",
    what: "a lease ends although it was renewed",
    rule: "leases",
    edits: edit(
      leases,
      "lease.endsAtMs = this.#nowMs() + lease.leaseMs",
      ""
    ),
    seeds: [2],
    test: [
      "test/engine/registry/leases.long.test.ts",
      "continues on one side of a partition if it has expired on the other"
    ]
  },
  {
    id: "leases-for-ever",
    what: "a lease that nobody renews doesn't end",
    rule: "leases",
    edits: edit(leases, "if (lease.endsAtMs <= now) yield lease", "if (lease.endsAtMs <= now - 1e9) yield lease"),
    seeds: [9],
    test: [
      "test/engine/registry/leases.long.test.ts",
      "starts again when two instances have merged, since either may have been renewed"
    ]
  },
  {
    id: "lapsed-as-ended",
    what: "a lease that has lapsed on one side of a split ends on the other, where it was renewed",
    rule: "R3, leases",
    edits: edit(
      "src/registry/deletion/removeInstance.ts",
      `reason === "LeaseExpired" || ended?.isFailure === true`,
      `ended?.isFailure === true`
    ),
    test: [
      "test/engine/registry/leases.long.test.ts",
      "continues on one side of a partition if it has expired on the other"
    ]
  },
  {
    id: "chunks-skipped",
    what: "a chunk of a stream is accepted though an earlier one is missing",
    rule: "streams",
    edits: edit(streams, "    if (index === inbound.received) {\n", "    if (index >= inbound.received) {\n"),
    seeds: [6],
    test: ["test/engine/messaging/streams.long.test.ts", "over a network that reorders frames"]
  },
  {
    id: "chunks-not-repeated",
    what: "a lost chunk is not sent again",
    rule: "streams",
    edits: edit(
      streams,
      "        if (outbound.resendAtMs > now) continue\n",
      "        if (outbound.resendAtMs > now || now > 0) continue\n"
    ),
    seeds: [27],
    test: ["test/engine/messaging/streams.long.test.ts", "over a network that loses half of the frames"]
  },
  {
    id: "streams-not-stopped",
    what: "a stream that nobody reads any more continues at its process",
    rule: "streams",
    edits: edit(
      "src/messaging/calls/delivery.ts",
      "    this.streams.cancel(caller, seq)\n",
      "    if (seq < 0) this.streams.cancel(caller, seq)\n"
    ),
    seeds: [54],
    test: [
      "test/engine/messaging/remoteStreams.test.ts",
      "frees its resources if the reader stops before the first element"
    ]
  }
]
