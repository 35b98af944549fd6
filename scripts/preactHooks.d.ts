// The hooks that adapters/preact uses, for `paths` in tsconfig.json. Preact's own types would add the globals of the DOM to
// all files, also to those for servers. The JSR dry run of `npm run check` checks the adapter against Preact's own.
export function useState<S>(initial: S): [S, (next: S) => void]
export function useEffect(effect: () => void | (() => void), inputs: ReadonlyArray<unknown>): void
