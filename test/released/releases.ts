/** The releases whose stored data the dumps contain. */

/** The commits of the releases, the earliest first. */
export const releases = [
  "3f20f73", // the first of three builds of 0.1.0
  "38bb211",
  "7371b6d",
  "9e2a6c6", // 0.1.1
  "7753f74", // 0.1.3
  "22978dd", // 0.2.0
  "a32353db", // 0.3.0
  "27d03daf", // 0.4.0
  "3fa003e5", // 0.5.0
  "57b42866", // 0.6.0
  "bc96fe1ce", // 0.7.0
  "b011ba010" // 0.8.0
] as const
export type Release = typeof releases[number]

/** Whether `release` is `first` or a later release. */
export const isSince = (release: Release, first: Release): boolean =>
  releases.indexOf(release) >= releases.indexOf(first)
