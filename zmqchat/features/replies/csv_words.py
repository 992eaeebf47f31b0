"""Translates the Chinese, Japanese and Arabic words of a spreadsheet's headings and languages."""

import re

from zmqchat.protocol.search_text import fold_letters

_WORDS = {
    "name": "名稱 名前 ショートカット اسم اختصار",
    "question": "标题 標題 问题 問題 问题内容 問題內容 主旨 タイトル 質問 質問内容 件名"
    " عنوان سؤال أسئلة موضوع",
    "answer": "内容 內容 答案 回答 回复 回覆 回復 答覆 回答内容 回答內容 回复内容 回覆內容"
    " 正文 內文 本文 テキスト 返信 答え نص إجابة إجابات جواب أجوبة رد محتوى",
    "language": "語言 言語 لغة",
    "category": "分类 分類 类别 類別 カテゴリ カテゴリー セクション قسم فئة تصنيف",
    "public": "公開 منشور",
    "ar": "阿拉伯语 阿拉伯語 阿拉伯文 アラビア語 عربي عربية",
    "de": "德文 德語 ドイツ語 ألمانية",
    "en": "英語 إنجليزي إنجليزية إنكليزية",
    "es": "西班牙语 西班牙語 西班牙文 スペイン語 إسبانية",
    "fr": "法文 法語 フランス語 فرنسية",
    "ja": "日文 日語 日本语 يابانية",
    "ko": "韩语 韩文 韓語 韓文 韓国語 كورية",
    "ru": "俄语 俄語 俄文 ロシア語 روسية",
    "zh": "简体 简体中文 中文简体 簡體 簡體中文 中文簡體 简中 汉语 漢語 中国語 簡体字 中国語簡体字"
    " صينية",
    "zh-tw": "繁体 繁体中文 中文繁体 繁體 繁體中文 中文繁體 正體中文 繁中 繁体字 中国語繁体字",
}
_ENGLISH = {fold_letters(word): one for one, words in _WORDS.items() for word in words.split()}
# The longest word wins. It can have brackets inside, and in Arabic "the" or "in the" before it.
_KNOWN_WORD = re.compile(
    "(?:بال|ال)??("
    + "|".join(r"\W*".join(word) for word in sorted(_ENGLISH, key=len, reverse=True))
    + ")"
)


def translate_words(text: str) -> str:
    """Replace each known word with an English heading or a language tag. Spaces are optional.

    >>> translate_words("日文標題"), translate_words("中文(简体)")
    ('ja question', 'zh')
    """
    english = _KNOWN_WORD.sub(_to_english, fold_letters(text[:60]))
    return " ".join(re.findall(r"[\w-]+", english))


def _to_english(word: re.Match[str]) -> str:
    return " " + _ENGLISH[re.sub(r"\W", "", word[1])] + " "
