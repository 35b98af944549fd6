// Configures the site's search. VitePress sends the functions of `miniSearch` to the browser as text, so these functions
// can't use anything else from this file.
import type { DefaultTheme } from "vitepress"
import { errorSections } from "../../scripts/errorSections.ts"
import { siteBase } from "../../scripts/siteBase.ts"

/** Ranks the guides first, then the reference and the examples' READMEs, and last the pages that use the same words for other things. */
const boostOf = (id: string): number =>
  /^\/(internals|project\/(contributing|bench))\b/.test(id)
    ? 0.05
    : id.startsWith("/project/") && !/^\/project\/examples\/[\w-]+#(?!\w*(ts|html|yaml)$)/.test(id)
    ? 0.2
    : /^\/(api|project)\//.test(id) && !id.endsWith("/Process#make")
    ? 0.4
    : /^\/(coming-from|guarantees)\b/.test(id)
    ? 0.6
    : 1

/**
 * The name of an error gets a second term, which begins with `ERROR_MARK`. No prefix or typo of an ordinary word can match that
 * term, so only a question that contains the name is led to the error's section.
 */
const ERROR_MARK = "#####"

const sectionsByTerm = Object.fromEntries([...errorSections()].map(([name, section]) => [ERROR_MARK + name, section]))

/** The ids of the search index begin with the site's base. */
const boostDocument = new Function(
  "id",
  "term",
  `const path = id.slice(${siteBase.length - 1})
  return (${JSON.stringify(sectionsByTerm)})[term] === path ? 1000 : (${boostOf})(path)`
) as typeof boostOf

/** Drops the filler words of a question, and removes English endings, so that "deleting" finds "delete". */
const stemOf = (term: string): string | undefined => {
  const word = term.toLowerCase()
  const fillers =
    "a an and are be can do does for how i if in is it its my of on or s should t that the to use what with"
  if (fillers.split(" ").includes(word)) return undefined
  return word.replace(/(?<=...)ie[sd]$/, "y").replace(/(?<=..[^su])s$/, "").replace(/(?<=....)(ing|ed|e)$/, "")
}

/**
 * Returns the words of a text, and each pair of neighbouring words as a further term that begins with "#". The pairs let
 * a phrase from a long docstring outrank a heading that has only one of its words. A pair skips fillers and ends at
 * punctuation. In a heading and in a question, "in" also ends a pair, since it can be part of a verb such as "scale in".
 */
const termsOf = (stem: typeof stemOf, text: string, field?: string): Array<string> =>
  // An underscore doesn't end a word, so that `register_name` differs from "register a name".
  text.split(/[^\p{L}\p{N}_ \n'’-]+/u).flatMap((phrase) => {
    const words = phrase.split(/[ \n'’-]+/).filter((word) => word !== "")
    const stems = words.flatMap((word) => stem(word) ?? [])
    const pairs = stems.slice(1).map((second, at) => `#${stems[at]} ${second}`)
    const verbs = field === "text" ? [] : words.filter((_, at) => words[at + 1] === "in")
    return [...words, ...pairs, ...verbs.map((verb) => `#${stem(verb) ?? verb} in`)]
  })

const tokenize = new Function("text", "field", `return (${termsOf})(${stemOf}, text, field)`) as (
  text: string,
  field?: string
) => Array<string>

const processTerm = new Function(
  "term",
  `if (term.startsWith("#")) return term
  const stem = (${stemOf})(term)
  return ${JSON.stringify([...errorSections().keys()])}.includes(term) ? [stem, "${ERROR_MARK}" + term] : stem`
) as (term: string) => string | Array<string> | undefined

/** Only long words may have a typo. Otherwise, "Swarm" would find every page that says "Sworm". */
const fuzzy = (term: string): number | false => term.length > 5 && !term.startsWith("#") && 0.2

/** A question that names the library must not find each metric and variable that begins with `sworm_`. */
const prefix = (term: string): boolean => term !== "sworm" && !term.startsWith("#")

/** A pair of words says more than a single word. */
const boostTerm = (term: string): number => term.includes(" ") ? 3 : 1

const asPlainCode = (code: string): string =>
  `<pre><code>${code.trimEnd().replaceAll("&", "&#x26;").replaceAll("<", "&#x3C;")}</code></pre>`

/** The search index needs only the text of an example. The pages share the renderer, so its highlighter is restored. */
const renderForSearch: NonNullable<DefaultTheme.LocalSearchOptions["_render"]> = (source, env, markdown) => {
  const { highlight } = markdown.options
  try {
    return markdown.set({ highlight: asPlainCode }).render(source, { ...env, isForSearch: true })
  } finally {
    markdown.set({ highlight })
  }
}

export const searchOptions: DefaultTheme.LocalSearchOptions = {
  _render: renderForSearch,
  miniSearch: { options: { tokenize, processTerm }, searchOptions: { boostDocument, boostTerm, fuzzy, prefix } }
}
