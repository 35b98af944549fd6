/**
 * Upgrades the old forms of an execution's clocks. In the current form, the journal has every clock, and the state has the
 * next `MAX_STATE_CLOCKS` of them. Only the journal reveals an old form, and reading it is costly, so each form is upgraded
 * at the moment when it would matter.
 */
import { type Clocks, clockStartEntryOf, MAX_STATE_CLOCKS } from "./durableClocks.ts"
import { stepStartKey } from "./journalEntries.ts"

/** Returns the journal entries for clocks that are about to leave the state, and that only the state has. */
export const upgradeLeavingClocks = (
  leavingClocks: Clocks,
  hasEntry: (key: string) => boolean
): ReadonlyArray<readonly [key: string, text: string]> =>
  leavingClocks.filter(({ key }) => !hasEntry(stepStartKey(key))).map(clockStartEntryOf)

/**
 * Whether a state that lacks a pending clock of its journal must be refilled. Such a state has room only if its clocks have
 * fired without the next ones being loaded.
 */
export const needsRefill = (stateClocks: Clocks): boolean => stateClocks.length < MAX_STATE_CLOCKS
