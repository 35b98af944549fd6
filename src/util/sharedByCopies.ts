/**
 * State that all copies of Sworm in a program share. A server that bundles each route separately evaluates every module
 * once for each route, and passes nodes, clients and errors between those copies.
 */

/**
 * Returns a getter for the program's only value with this name. The first call in any copy creates the value, so
 * importing a module has no side effect. If a release changes the value's type, the name has to change too.
 */
export const sharedByCopies = <A extends object>(name: string, create: () => A): () => A => {
  let value: A | undefined
  return () => value ??= (globalThis as Record<symbol, A | undefined>)[Symbol.for(`sworm/${name}`)] ??= create()
}
