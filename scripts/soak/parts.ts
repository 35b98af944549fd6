// The soak tests, each with its command and with what must hold. The durations are for Node 26 on two shared cores.

interface Part {
  readonly script: string
  readonly args: ReadonlyArray<string>
}

const SEEDS = 10_000
const FROM = 1_000_000
const BANK = "test/cluster/bank/soak.ts"

export const parts: Readonly<Record<string, Part>> = {
  // None of 10,000 seeds breaks a guarantee. The test takes about 135 minutes.
  sim: { script: "scripts/sim.ts", args: ["--seeds", `${SEEDS}`, "--from", `${FROM}`] },
  // No random walk breaks an invariant. The test takes about 10 minutes.
  model: { script: "test/model/walk.ts", args: ["walk", "--seconds", "600", "--seed", "1"] },
  // The 1,000 processes of a killed node respond again. The goal is 500 ms. The test takes about 4 minutes. On two
  // cores, the slowest run misses the goal even without other load, and takes about 830 ms.
  failover: { script: "test/cluster/soak.ts", args: ["failover", "--runs", "20"] },
  // The processes of a frozen node respond again. The goal is 3 s. The test takes about 3 minutes. On two cores, the
  // slowest run misses the goal even without other load, and takes about 3.1 s.
  silent: { script: "test/cluster/soak.ts", args: ["silent", "--runs", "20"] },
  // No node is declared dead while the cores are busy and event loops block for up to 300 ms. The test takes about 10
  // minutes.
  quiet: { script: "test/cluster/soak.ts", args: ["quiet", "--minutes", "10"] },
  // Each test of a real fault passes 20 times. The test takes about 75 minutes.
  faults: { script: "test/cluster/soak.ts", args: ["faults", "--runs", "20"] },
  // When all nodes are killed together, no durable process is lost, and no deleted process returns. The test takes
  // about 15 minutes.
  durable: { script: "test/cluster/soak.ts", args: ["durable", "--runs", "50"] },
  // No state is lost while 30 nodes are replaced in turn under 500 calls a second. The test takes about 7 minutes. A
  // cluster in which a stalled node was declared dead is ignored, because that case is a network partition.
  replaced: { script: "test/cluster/soak.ts", args: ["replaced", "--runs", "30"] },
  // No call fails or runs twice while three web servers behind haproxy restart in turn. The test takes about 7 minutes.
  web: { script: "test/cluster/soak.ts", args: ["web", "--runs", "15"] },
  // Each decoder accepts or rejects a million damaged inputs, and never throws. The test takes about 80 minutes.
  decoders: { script: "test/decoders/soak.ts", args: ["--inputs", "1000000"] },
  // Responses are linearizable and writes are fenced while nodes, links and an in-memory etcd fail. The test takes
  // about 6 minutes.
  etcd: { script: "test/cluster/soak.ts", args: ["etcd", "--runs", "200"] },
  // The same holds on three real etcd members, which are killed and paused. The test takes about 30 minutes. It passes
  // on etcd 3.5.30. On 3.4.23, it can occasionally fail when a paused leader resumes, which is consistent with a known
  // bug in that version (docs/postgres.md#supported-versions).
  "etcd-real": { script: "test/cluster/soak.ts", args: ["etcd", "--runs", "200", "--real"] },
  // No process runs twice or is lost while two nodes and their server are killed and frozen. The test takes about 11
  // minutes. A handler that was suspended by a freeze may finish after a later instance has started.
  postgres: { script: "test/cluster/soak.ts", args: ["postgres", "--minutes", "10"] },
  // The bank (`test/cluster/bank/bank.ts`) passes its audits on gossip with SQLite. The test takes about 12 minutes.
  "bank-sqlite": { script: BANK, args: ["sqlite", "--minutes", "10"] },
  // The bank passes its audits on gossip with stores in PostgreSQL. The test takes about 12 minutes.
  "bank-gossip-postgres": { script: BANK, args: ["gossip-postgres", "--minutes", "10"] },
  // The bank passes its audits on the PostgreSQL backend. The test takes about 13 minutes.
  "bank-postgres": { script: BANK, args: ["postgres", "--minutes", "10"] },
  // In an hour of work with deploys and kills, the recount is exact and nothing keeps growing. The test takes about 70
  // minutes.
  endurance: { script: "test/cluster/endurance/soak.ts", args: ["--minutes", "60"] }
}
