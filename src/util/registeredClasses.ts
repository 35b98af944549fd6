/**
 * Identifies classes by registered symbols. A server that bundles Sworm once for each route has several copies of each
 * class, and `instanceof` has to recognize the instances of all of them.
 */
import { Predicate } from "effect"

const symbols = /* @__PURE__ */ new WeakMap<object, symbol>()

/** Marks the instances of a class, including those of its subclasses. */
export const registerClass = (constructor: { readonly prototype: object }, name: string): void => {
  const symbol = Symbol.for(`sworm/${name}`)
  symbols.set(constructor, symbol)
  Object.defineProperty(constructor.prototype, symbol, { value: true })
}

/**
 * Implements `instanceof`. A class that isn't registered, such as a program's subclass, matches only its own instances.
 */
export const isInstanceOf = (constructor: object, value: unknown): boolean => {
  const symbol = symbols.get(constructor)
  return symbol === undefined
    ? Function.prototype[Symbol.hasInstance].call(constructor, value)
    : Predicate.hasProperty(value, symbol)
}

/** Whether a value is an instance of a registered class itself, in any copy of Sworm, and not of a subclass. */
export const isDirectInstanceOf = (constructor: object, value: object): boolean =>
  Object.hasOwn(Object.getPrototypeOf(value), symbols.get(constructor)!)
