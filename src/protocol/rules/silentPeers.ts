/** Describes why a node on gossip forms no cluster. The log, its errors and `sworm doctor` use the same words. */

const PREFIX = "it forms no cluster and runs no process, because it has no answer from "

export const silentPeersReason = (addresses: string): string => `${PREFIX}${addresses}, where a cluster may be running`

export const hasSilentPeers = (reason: string): boolean => reason.startsWith(PREFIX)

export const SILENT_PEERS_ADVICE: string =
  "restore the network, or start those nodes. If their machines are off, remove them from the peers, or start this " +
  "node once with expect: 1 (SWORM_EXPECT=1 if it uses Setup.config)"
