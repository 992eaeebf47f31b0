/**
 * Recognises a question, also without a question mark, which Chinese chat and formal Japanese omit.
 * The counterpart of `is_question` in `store/cases/thanks.py`, with the words of its phrase file.
 */

import { foldSigns } from "./signs.js";

const WORDS = [
  /هل|وهل|فهل|ماذا|لماذا|متى|أين|اين|كيف/,
  /ですか|ますか|でしたか|ましたか|ませんか|でしょうか|ましょうか/,
  /습니까|입니까|합니까|을까요|할까요|릴까요|될까요|인가요|신가요|있나요|되나요|시나요/,
  /吗|嗎|请问|請問|是否|能否|可否|是不是|要不要|能不能|可不可以|需不需要|好不好/,
  /行不行|有没有|有沒有|怎么|怎麼|为什么|為什麼|什么时候|什麼時候/,
].map(({ source }) => source);
// An Arabic word must be complete, and a Japanese ending before ら (U+3089) means "because".
const QUESTION = new RegExp(
  `\\?|(?:^|[^\u0621-\u0652])(?:${WORDS.join("|")})(?![\u0621-\u0652\u3089])`,
);
const URL_QUERY = /\?[A-Za-z0-9_.%-]{1,40}=/g; // its mark asks nothing

/** @param {string} text */
export function isQuestion(text) {
  return QUESTION.test(foldSigns(text).replace(URL_QUERY, ""));
}
