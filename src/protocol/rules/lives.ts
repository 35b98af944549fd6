/**
 * A life is one registration of a durable name, from the transaction that registers the name to the transaction that
 * deletes the process (`durable/names/lives.ts`). The number of a life is an epoch above those of all earlier lives, so
 * a later life proves that every earlier life has ended, however many there were.
 *
 * The number of a life is listed among the process's registration ids. A registration that was made without a
 * transaction gets its number later, and its instances may disagree on the number. So two instances belong to the same
 * life if they share any registration.
 */
import type { RegistrationId } from "./ids.ts"

type Registrations = ReadonlyArray<RegistrationId>

const LIFE_PREFIX = "#"

const isLife = (id: RegistrationId): boolean => id[0] === LIFE_PREFIX

export const withLife = (registrations: Registrations, life: number): Registrations =>
  // This uses `concat`, because a spread would reserve room for 16 more items in the array of each claim.
  registrations.concat(`${LIFE_PREFIX}${life}`)

export const withoutLives = (registrations: Registrations): Registrations => registrations.filter((id) => !isLife(id))

/** Returns the highest number of a life among registration ids, or 0 if no id is such a number. */
export const highestLifeNumber = (registrations: Registrations): number => {
  let life = 0
  for (const id of registrations) if (isLife(id)) life = Math.max(life, Number(id.slice(LIFE_PREFIX.length)))
  return life
}

/** Whether a claim or a stored snapshot belongs to a life, which is a numbered registration of a durable name. */
export const isTransactional = (holder: { readonly registrations: Registrations } | undefined): boolean =>
  holder !== undefined && holder.registrations.findLast(isLife) !== undefined

export const overlap = (a: Registrations, b: Registrations): boolean => a.some((id) => b.includes(id))

/**
 * Whether two instances must not be merged: they share no registration, and at least one instance belongs to a life.
 */
export const areDifferentLives = (a: Registrations, b: Registrations): boolean =>
  (a.some(isLife) || b.some(isLife)) && !overlap(a, b)

/** Whether both lists belong to lives, and `later` was registered after `earlier`. */
export const isLaterLife = (later: Registrations, earlier: Registrations): boolean =>
  earlier.some(isLife) && highestLifeNumber(later) > highestLifeNumber(earlier) && !overlap(later, earlier)

/** Whether all of `registrations` are in `ended`. A life also counts as ended if a later life has ended. */
export const haveRegistrationsEnded = (registrations: Registrations, ended: Registrations): boolean => {
  const life = ended.length === 0 ? 0 : highestLifeNumber(registrations)
  if (life === 0) return registrations.every((id) => ended.includes(id))
  // The life's number itself need not be listed in `ended` if its other registration ids are, because an instance that
  // didn't know the number may have deleted the process.
  return life <= highestLifeNumber(ended) ||
    (overlap(registrations, ended) && registrations.every((id) => isLife(id) || ended.includes(id)))
}
