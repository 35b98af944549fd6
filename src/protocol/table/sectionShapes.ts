/** Fields that many names in cold storage share (shapes): each shape is stored once per section. */
import { type WrittenShape, writtenShape } from "../wire/entryWriter.ts"
import type { SectionId } from "../rules/ids.ts"
import type { ClaimShape } from "../wire/plainClaims.ts"

const MAX_SHAPES = 2 ** 16

export interface SectionShape extends ClaimShape {
  readonly section: SectionId
}

interface StoredShape {
  readonly shape: SectionShape
  /** Number of stored names with this shape. */
  names: number
  written: WrittenShape | undefined
}

export class SectionShapes {
  readonly #stored: Array<StoredShape | undefined> = []
  readonly #free: Array<number> = []
  readonly #ids = new Map<string, number>()
  /** Cached ids, by section and object. */
  readonly #recent = new Map<SectionId, WeakMap<ClaimShape, number>>()

  /** The id of a shape, which is stored if it is new; `undefined` if there are too many. */
  idOf(section: SectionId, shape: ClaimShape): number | undefined {
    const recent = this.#recent.get(section)
    const known = recent?.get(shape)
    if (known !== undefined) return known
    const key = keyOfShape(section, shape)
    const id = this.#ids.get(key) ?? this.#store(key, section, shape)
    if (id !== undefined) this.#recent.set(section, (recent ?? new WeakMap()).set(shape, id))
    return id
  }

  #store(key: string, section: SectionId, { registrant, restart, sworm, type }: ClaimShape): number | undefined {
    const id = this.#free.pop() ?? this.#stored.length
    if (id >= MAX_SHAPES) return undefined
    this.#stored[id] = { shape: { section, sworm, type, restart, registrant }, names: 0, written: undefined }
    this.#ids.set(key, id)
    return id
  }

  at(id: number): SectionShape {
    return this.#stored[id]!.shape
  }

  writtenOf(id: number): WrittenShape {
    const stored = this.#stored[id]!
    const { registrant, restart, sworm, type } = stored.shape
    return stored.written ??= writtenShape(sworm, registrant, type, restart)
  }

  /** Counts a name that is stored with this shape. */
  add(id: number): void {
    this.#stored[id]!.names++
  }

  /** Counts the removal of a name. Shapes without names are dropped, because each run of a node brings new ones. */
  remove(id: number): void {
    const stored = this.#stored[id]!
    if (--stored.names > 0) return
    this.#stored[id] = undefined
    this.#free.push(id)
    this.#ids.delete(keyOfShape(stored.shape.section, stored.shape))
    this.#recent.delete(stored.shape.section)
  }
}

const keyOfShape = (section: SectionId, { registrant, restart, sworm, type }: ClaimShape): string =>
  `${section}\n${registrant}\n${restart}\n${sworm}\n${type}`
