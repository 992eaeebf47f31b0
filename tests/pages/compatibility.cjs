/**
 * Prints, as JSON, the features that the pages use and that a browser lacks by MDN's data.
 *
 * Arguments: the tools' folder, and a JSON file with `browsers` (versions by MDN's names), `served`
 * (scripts and style sheets by name) and `modules` (the paths of the scripts' sources).
 */

const { readFileSync } = require("node:fs");
const { createRequire } = require("node:module");

const load = createRequire(`${process.argv[2]}/`);
const data = load("@mdn/browser-compat-data");
const css = load("css-tree");
const ts = load("typescript");
const { browsers, served, modules } = JSON.parse(readFileSync(process.argv[3], "utf8"));

const PREFIX = /^-(?:webkit|moz)-/;
const REGEX_SYNTAX = {
  "regular_expressions.lookbehind_assertion": /\(\?<[=!]/,
  "regular_expressions.modifier": /\(\?[ims-]+:/,
  "builtins.RegExp.unicodeSets": /^\/.*\/[a-z]*v[a-z]*$/,
};

// Firefox has the aliases of the WHATWG's Compatibility Standard, but MDN omits these two.
for (const property of ["mask", "mask-image"]) {
  const { support } = data.css.properties[property].__compat;
  for (const browser of ["firefox", "firefox_android"]) {
    support[browser] = [support[browser], { prefix: "-webkit-", version_added: "53" }].flat();
  }
}

/** The places that use each missing feature, by its key in MDN's data. */
const missing = {};

function find(key) {
  return key.split(".").reduce((node, name) => node?.[name], data)?.__compat;
}

/** Whether a statement of MDN covers this version, under the name that the code uses. */
function covers(statement, version, prefix) {
  const { version_added: added, version_removed: removed, flags } = statement;
  const ownPrefix = statement.prefix ?? statement.alternative_name?.match(PREFIX)?.[0] ?? "";
  if (!added || flags || ownPrefix !== prefix) return false;
  const isReached = (text) => Number.parseFloat(text.replace("≤", "")) <= version;
  return isReached(added) && !(removed && isReached(removed));
}

/** Whether each browser has a feature, with one of the prefixes. */
function isSupported(key, prefixes = [""]) {
  return Object.entries(browsers).every(([browser, version]) =>
    [find(key).support[browser] ?? []]
      .flat()
      .some((statement) => prefixes.some((prefix) => covers(statement, version, prefix))),
  );
}

function record(place, key) {
  missing[key] = [...new Set([...(missing[key] ?? []), place])];
}

/** Check the first of the keys that MDN knows. */
function check(place, keys, prefixes) {
  const key = keys.find(find);
  if (key && !isSupported(key, prefixes)) record(place, key);
}

/** Whether a browser rejects a selector. It forgives what it does not know inside :is() and :where(). */
function isRejected(selector) {
  let isFound = false;
  css.walk(selector, ({ type, name }) => {
    if (type !== "PseudoClassSelector") return;
    if (name === "is" || name === "where") return css.walk.skip;
    isFound ||= Boolean(find(`css.selectors.${name}`)) && !isSupported(`css.selectors.${name}`);
  });
  return isFound;
}

/** A rejected selector takes the others of its list with it. */
function checkSelectorList(place, list) {
  const kinds = new Set(list.children.toArray().map(isRejected));
  if (kinds.size > 1) record(place, "a list with a newer selector that is not inside :is()");
}

function checkStyleSheet(place, text) {
  const typeKeys = (name) =>
    ["", "color.", "gradient.", "image.", "basic-shape.", "transform-function."].map(
      (group) => `css.types.${group}${name}`,
    );
  const onParseError = (error, fallback) => {
    if (fallback?.type === "Raw") throw new Error(`${place}: ${error.formattedMessage}`);
  };
  css.walk(css.parse(text, { parseCustomProperty: true, onParseError }), function (node, item) {
    const name = node.name?.replace?.(PREFIX, "");
    if (this.atrulePrelude && this.atrule.name === "supports") return;
    if (node.type === "Rule") checkSelectorList(place, node.prelude);
    if (node.type === "Declaration") {
      // A browser that cannot read the value uses an earlier one.
      if (item.prev?.data.property === node.property) return css.walk.skip;
      const property = node.property.replace(PREFIX, "");
      // A block may give a property twice, with and without a prefix.
      const prefixes = this.block.children
        .toArray()
        .filter((one) => one.property?.replace(PREFIX, "") === property)
        .map((one) => one.property.match(PREFIX)?.[0] ?? "");
      check(place, [`css.properties.${property}`], prefixes);
    } else if (node.type === "Identifier" && this.declaration && !PREFIX.test(node.name)) {
      const key = `css.properties.${this.declaration.property}`;
      if (find(key) && isSupported(key)) check(place, [`${key}.${name}`]);
    } else if (node.type === "Function") {
      check(place, typeKeys(name));
    } else if (node.type === "Dimension") {
      const size = { d: "dynamic", s: "small", l: "large" }[node.unit.match(/^([dsl])v/)?.[1]];
      const group = size ? `viewport_percentage_units_${size}` : node.unit;
      const key = node.unit.startsWith("cq") ? "container_query_length_units" : group;
      check(place, [`css.types.length.${key}`]);
    } else if (node.type.startsWith("Pseudo") && !PREFIX.test(node.name)) {
      check(place, [`css.selectors.${name}`]);
    } else if (node.type === "Nth" && node.selector) {
      check(place, ["css.selectors.nth-child.of_syntax"]);
    } else if (node.type === "Feature") {
      check(place, [`css.at-rules.media.${name}`]);
    } else if (node.type === "FeatureRange") {
      check(place, ["css.at-rules.media.range_syntax"]);
    }
    if (node.type === "Atrule") check(place, [`css.at-rules.${name}`]);
    if (["Rule", "Atrule"].includes(node.type) && this.rule)
      check(place, ["css.selectors.nesting"]);
  });
}

function walk(node, visit) {
  visit(node);
  ts.forEachChild(node, (child) => walk(child, visit));
}

/** One construct that a browser cannot parse stops all scripts of a page. */
function checkSyntax(place, text) {
  walk(ts.createSourceFile(place, text, ts.ScriptTarget.Latest, true), (node) => {
    const use = (key) => check(place, [`javascript.${key}`]);
    if (ts.isClassStaticBlockDeclaration(node)) use("classes.static.initialization_blocks");
    if (ts.isImportAttributes(node)) use("statements.import.import_attributes");
    if (ts.isVariableDeclarationList(node) && node.flags & ts.NodeFlags.Using) {
      use("statements.using");
    }
    if (ts.isBinaryExpression(node) && ts.isPrivateIdentifier(node.left)) {
      use("classes.private_class_fields_in");
    }
    if (ts.isRegularExpressionLiteral(node) || ts.isStringTextContainingNode(node)) {
      const isLiteral = ts.isRegularExpressionLiteral(node);
      for (const [key, pattern] of Object.entries(REGEX_SYNTAX)) {
        if ((isLiteral || !key.startsWith("builtins")) && pattern.test(node.text)) use(key);
      }
    }
    if (ts.isStringTextContainingNode(node) && !/^\w+:\w+$/.test(node.text)) {
      // A selector that the browser does not know makes `querySelector` throw. "status:open" is none.
      for (const [, name] of node.text.matchAll(/(?<!:):([a-z-]+)(?![\w-]*:)/g)) {
        check(place, [`css.selectors.${name}`]);
      }
    }
  });
}

/** The types tell whose member a name is, so this reads the modules with their comments. */
function checkInterfaces() {
  const options = { allowJs: true, checkJs: true, strict: true, target: ts.ScriptTarget.ESNext };
  const program = ts.createProgram(modules, { ...options, types: [] });
  const checker = program.getTypeChecker();
  const isBuiltIn = (symbol) =>
    symbol?.declarations?.some((one) => program.isSourceFileDefaultLibrary(one.getSourceFile()));
  const globalKeys = (name) => [`api.${name}`, `api.Window.${name}`, `javascript.builtins.${name}`];

  /** The names of a type and its ancestors, since MDN lists a member only once. */
  function listOwners(type) {
    if (type.isUnionOrIntersection()) return type.types.flatMap(listOwners);
    const { symbol, target } = checker.getApparentType(type);
    const bases = (target ?? type).getBaseTypes() ?? [];
    const name = symbol?.name.replace(/^Readonly|Constructor$/g, "");
    return [name, ...bases.flatMap(listOwners)];
  }

  function memberKeys(object, name) {
    const type = checker.getTypeAtLocation(object);
    if (type.flags & ts.TypeFlags.Any) return /^[A-Z]/.test(name) ? globalKeys(name) : [];
    if (!isBuiltIn(type.getNonNullableType().getProperty(name))) return [];
    const owners = [...listOwners(type), object.getText()];
    const property = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    return owners.flatMap((owner) => [
      `api.${owner}.${name}`,
      `api.${owner}.${name}_static`,
      `javascript.builtins.${owner}.${name}`,
      ...(owner === "Window" ? globalKeys(name) : []),
      ...(owner === "CSSStyleDeclaration" ? [`css.properties.${property}`] : []),
    ]);
  }

  for (const path of modules) {
    walk(program.getSourceFile(path), (node) => {
      const { parent } = node;
      if (ts.isPropertyAccessExpression(node)) {
        check(path, memberKeys(node.expression, node.name.text));
      } else if (ts.isBindingElement(node) && ts.isObjectBindingPattern(parent)) {
        check(path, memberKeys(parent, (node.propertyName ?? node.name).getText()));
      } else if (ts.isIdentifier(node) && parent.name !== node && parent.propertyName !== node) {
        if (isBuiltIn(checker.getSymbolAtLocation(node))) check(path, globalKeys(node.text));
      } else if (ts.isStringLiteral(node) && parent.expression?.name?.text === "addEventListener") {
        const owners = listOwners(checker.getTypeAtLocation(parent.expression.expression));
        check(
          path,
          owners.map((owner) => `api.${owner}.${node.text}_event`),
        );
      }
    });
  }
}

for (const [name, text] of Object.entries(served)) {
  (name.endsWith(".css") ? checkStyleSheet : checkSyntax)(name, text);
}
checkInterfaces();
console.log(JSON.stringify(missing));
