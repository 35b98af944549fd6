/**
 * Maps the store's revisions to epochs. Epochs of a name never go back, not even after its record was deleted. To that end a new
 * record begins at the first epoch of the store's revision, and no epoch exceeds those of the revision at its writing.
 */

/** Nodes of 0.1 give each revision this many epochs. They stop before the early revisions end. */
const EARLY_STEP = 2 ** 20
const EARLY_REVISIONS = 2 ** 23
const EARLY_EPOCHS = EARLY_REVISIONS * EARLY_STEP
/** Later revisions have fewer epochs, so that safe integers last for a trillion of them. A takeover needs about 1,000. */
const STEP = 2 ** 13

export const firstEpochOf = (revision: number): number =>
  revision <= EARLY_REVISIONS ? revision * EARLY_STEP : EARLY_EPOCHS + (revision - EARLY_REVISIONS) * STEP

export const revisionOfEpoch = (epoch: number): number =>
  epoch <= EARLY_EPOCHS ? Math.floor(epoch / EARLY_STEP) : EARLY_REVISIONS + Math.floor((epoch - EARLY_EPOCHS) / STEP)
