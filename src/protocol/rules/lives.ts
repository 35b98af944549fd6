/**
 * Lives. A life is one registration of a durable name, from the transaction that begins it to the one that ends it
 * (`storage/names/lives.ts`). The number of a life is an epoch above those of all earlier lives, so a later life proves
 * the end of every earlier life, however many there were.
 *
 * The number is listed as an additional registration, which release 0.1.3 stores and passes on. A registration made by
 * that release gets its number later, and its instances may disagree on the number. So two instances belong to the same
 * life if they share any registration.
 */
import type { RegistrationId } from "./ids.ts"

type Registrations = ReadonlyArray<RegistrationId>

const LIFE = "#"

const isLife = (id: RegistrationId): boolean => id[0] === LIFE

export const withLife = (registrations: Registrations, life: number): Registrations =>
  // A spread would reserve room for 16 more items in each claim.
  registrations.concat(`${LIFE}${life}`)

export const withoutLives = (registrations: Registrations): Registrations => registrations.filter((id) => !isLife(id))

/** The number of the latest life among registrations; 0 if no registration is a life. */
export const lifeIn = (registrations: Registrations): number => {
  let life = 0
  for (const id of registrations) if (isLife(id)) life = Math.max(life, Number(id.slice(LIFE.length)))
  return life
}

/** Whether a claim, or the head of a row, has the number of a life. */
export const hasLife = (holder: { readonly registrations: Registrations } | undefined): boolean =>
  holder !== undefined && holder.registrations.findLast(isLife) !== undefined

export const overlap = (a: Registrations, b: Registrations): boolean => a.some((id) => b.includes(id))

/** Whether two instances must not be merged: they have different registrations, and at least one is a life. */
export const areDifferentLives = (a: Registrations, b: Registrations): boolean =>
  (a.some(isLife) || b.some(isLife)) && !overlap(a, b)

/** Whether `later` is a life that has begun after the life `earlier`. */
export const isLaterLife = (later: Registrations, earlier: Registrations): boolean =>
  earlier.some(isLife) && lifeIn(later) > lifeIn(earlier) && !overlap(later, earlier)

/** Whether all of `registrations` are in `ended`. A life also counts as ended if a later life has ended. */
export const areEnded = (registrations: Registrations, ended: Registrations): boolean => {
  const life = ended.length === 0 ? 0 : lifeIn(registrations)
  if (life === 0) return registrations.every((id) => ended.includes(id))
  // An instance that lacks the life's number may have ended the life, so the number itself need not be listed.
  return life <= lifeIn(ended) ||
    (overlap(registrations, ended) && registrations.every((id) => isLife(id) || ended.includes(id)))
}
