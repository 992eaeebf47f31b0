"""Phrases without a subject. The model also recognises them in other words and languages."""

SMALL_TALK = (
    *("Good morning", "Thank you", "Yes", "No", "Sure, fine", "One second", "My name is Peter"),
    *("Are you there?", "Who are you?", "I have a question", "Can you help me?", "Goodbye"),
    *("Thanks for your help, have a nice day", "How are you?", "That is all"),
    *("Guten Morgen", "Danke", "In Ordnung", "Sind Sie da?", "Ich habe eine Frage", "Tschüss"),
    *("Salut", "Merci", "Très bien", "Vous êtes là ?", "J'ai une question", "Au revoir"),
    *("早上好", "谢谢", "没问题", "等一下", "我叫小明", "在吗", "我想问一下", "再见"),
)

# Agents send these after any question, so they must not be learned as its answer.
COURTESIES = (
    "Greeting. Hello, how can I help you?",
    "Welcome. Hi, thank you for your message. My name is Anna, and I am happy to help.",
    "Wait. One moment please, I will check that for you.",
    "Anything else. Is there anything else I can help you with?",
    "Goodbye. You are welcome, have a nice day!",
)
