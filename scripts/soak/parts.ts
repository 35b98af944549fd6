// The command of each soak test. docs/internals/testing.md says what each checks.

interface Part {
  readonly script: string
  readonly args: ReadonlyArray<string>
}

const SEEDS = 10_000
const FROM = 1_000_000
const BANK = "test/cluster/bank/soak.ts"

export const parts: Readonly<Record<string, Part>> = {
  sim: { script: "scripts/sim.ts", args: ["--seeds", `${SEEDS}`, "--from", `${FROM}`] },
  model: { script: "test/model/walk.ts", args: ["walk", "--seconds", "600", "--seed", "1"] },
  failover: { script: "test/cluster/soak.ts", args: ["failover", "--runs", "20"] },
  silent: { script: "test/cluster/soak.ts", args: ["silent", "--runs", "20"] },
  quiet: { script: "test/cluster/soak.ts", args: ["quiet", "--minutes", "10"] },
  faults: { script: "test/cluster/soak.ts", args: ["faults", "--runs", "20"] },
  durable: { script: "test/cluster/soak.ts", args: ["durable", "--runs", "50"] },
  replaced: { script: "test/cluster/soak.ts", args: ["replaced", "--runs", "30"] },
  web: { script: "test/cluster/soak.ts", args: ["web", "--runs", "15"] },
  decoders: { script: "test/decoders/soak.ts", args: ["--inputs", "1000000"] },
  etcd: { script: "test/cluster/soak.ts", args: ["etcd", "--runs", "200"] },
  "etcd-real": { script: "test/cluster/soak.ts", args: ["etcd", "--runs", "200", "--real"] },
  postgres: { script: "test/cluster/soak.ts", args: ["postgres", "--minutes", "10"] },
  "bank-sqlite": { script: BANK, args: ["sqlite", "--minutes", "10"] },
  "bank-gossip-postgres": { script: BANK, args: ["gossip-postgres", "--minutes", "10"] },
  "bank-postgres": { script: BANK, args: ["postgres", "--minutes", "10"] },
  endurance: { script: "test/cluster/endurance/soak.ts", args: ["--minutes", "60"] }
}
