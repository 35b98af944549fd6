/** The codec of a schema that has had earlier versions (`src/Versions.ts`). */
import { Exit, type Schema } from "effect"
import { textOf } from "../../protocol/wire/failureText.ts"
import type { VersionList, VersionStep } from "../../Versions.ts"
import { tagVersion, untagVersion } from "../../protocol/wire/versionTag.ts"
import { describe } from "../../util/describe.ts"
import type { PlainCodec } from "../hosted/hostedSworm.ts"
import { plainCodec } from "./plainCodec.ts"

type ErasedStep = (value: unknown) => unknown

const applySteps = (
  steps: ReadonlyArray<VersionStep["up"]>,
  value: unknown,
  direction: string
): Exit.Exit<unknown, unknown> => {
  try {
    return Exit.succeed(steps.reduce((current, step) => (step as ErasedStep)(current), value))
  } catch (error) {
    return Exit.fail(`a step ${direction} has thrown: ${textOf(error)}`)
  }
}

const unknownVersion = (version: number, versionCount: number): Exit.Exit<never, string> =>
  Exit.fail(`it has version ${version}, and this program knows ${versionCount}`)

/**
 * Decodes with a schema that has no versions. The schema is tried first, because it may accept an array that looks like
 * a version tag.
 */
const decodeUnversioned = (codec: PlainCodec, data: unknown): Exit.Exit<unknown, unknown> => {
  const decoded = codec.decode(data)
  const version = decoded._tag === "Failure" ? untagVersion(data)[0] : 1
  return version === 1 ? decoded : unknownVersion(version, 1)
}

export const versionedCodec = (
  schema: Schema.Top,
  versions: Pick<VersionList<unknown>, "steps"> | undefined
): PlainCodec => {
  const latest = plainCodec(schema)
  if (versions === undefined) return { ...latest, decode: (data) => decodeUnversioned(latest, data) }
  const { steps } = versions
  const all = [...steps.slice(0, -1).map((step) => plainCodec(step.schema)), latest]
  return codecWritingVersion(steps, all, steps.findLastIndex(({ down }) => down === undefined) + 1)
}

/**
 * Returns the codec for writing a value that was read in the schema version `version`. Writing an earlier version would
 * erase the fields that the migration `down` omits.
 */
export const codecAfterReading = (codec: PlainCodec, version = 1): PlainCodec => {
  const { versions } = codec
  return versions !== undefined && version > versions.written && version <= versions.all.length
    ? versions.writing(version)
    : codec
}

/**
 * Whether a codec writes the schema version `version`. A value of another version has no unknown fields, since its
 * migration decides all fields of the next version.
 */
export const writesVersion = ({ versions }: PlainCodec, version: number): boolean =>
  version === (versions?.written ?? 1)

const codecWritingVersion = (
  steps: ReadonlyArray<VersionStep>,
  all: ReadonlyArray<PlainCodec>,
  written: number
): PlainCodec => {
  const downSteps = steps.slice(written).map(({ down }) => down).reverse()
  return {
    schema: all[written - 1]!.schema,
    copy: all.at(-1)!.copy,
    versions: {
      all,
      written,
      writing: (version) => codecWritingVersion(steps, all, version),
      withWritten: (codec) => codecWritingVersion(steps, all.with(written - 1, codec), written)
    },
    encode: (value) => {
      const downgraded = applySteps(downSteps, value, `down to version ${written}`)
      const encoded = downgraded._tag === "Success" ? all[written - 1]!.encode(downgraded.value) : downgraded
      return Exit.map(encoded, (data) => tagVersion(written, data))
    },
    decode: (data) => {
      const [version, value] = untagVersion(data)
      const decoded = all[version - 1]?.decode(value) ??
        unknownVersion(version, all.length)
      if (decoded._tag === "Failure" || version === all.length) return decoded
      const upgraded = applySteps(steps.slice(version).map(({ up }) => up), decoded.value, `up from version ${version}`)
      // The migrated value is validated, because the TypeScript types of the migration functions don't cover the checks
      // of a schema.
      const validation = upgraded._tag === "Success" ? all.at(-1)!.encode(upgraded.value) : undefined
      return validation?._tag === "Failure"
        ? Exit.fail(`the steps from version ${version} give an invalid value: ${describe(validation)}`)
        : upgraded
    }
  }
}
