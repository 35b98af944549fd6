/**
 * Maps the store's revisions to epochs. Each revision has its own range of epochs.
 *
 * A name's epoch must never decrease, even after the name has been deleted from the store. To ensure this, a new name
 * starts at the first epoch of the store's current revision, and no epoch exceeds the range of the revision at which it
 * is written.
 */

/** The number of epochs for each of the first revisions. It can't be lowered, since users have stored such epochs. */
const EARLY_EPOCHS_PER_REVISION = 2 ** 20
const EARLY_REVISIONS = 2 ** 23
const EARLY_EPOCHS = EARLY_REVISIONS * EARLY_EPOCHS_PER_REVISION
/**
 * The number of epochs for each revision after `EARLY_REVISIONS`. The number is small enough that safe integers suffice
 * for a trillion revisions. A failover uses about 1,000 epochs.
 */
const EPOCHS_PER_REVISION = 2 ** 13

export const firstEpochOf = (revision: number): number =>
  revision <= EARLY_REVISIONS
    ? revision * EARLY_EPOCHS_PER_REVISION
    : EARLY_EPOCHS + (revision - EARLY_REVISIONS) * EPOCHS_PER_REVISION

export const revisionOfEpoch = (epoch: number): number =>
  epoch <= EARLY_EPOCHS
    ? Math.floor(epoch / EARLY_EPOCHS_PER_REVISION)
    : EARLY_REVISIONS + Math.floor((epoch - EARLY_EPOCHS) / EPOCHS_PER_REVISION)
