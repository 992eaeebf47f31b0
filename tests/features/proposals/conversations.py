"""Model-written conversations that are full of personal data."""

import asyncio
import random

from tests.store.stores import draft, store_draft

# The first value of each list is as frequent as all others together.
WESTERN = {
    "first": ["Anna", "Jürgen", "Zoë", "Mohammed", "Jean-Luc", "Ольга", "priya"],
    "last": ["Smith", "Müller", "O'Neill", "Nguyen", "Kowalski", "Haddad"],
    "street": ["Mill Road", "Lindenweg", "Via Garibaldi", "Kalverstraat", "Rose Cottage"],
    "city": ["Berlin", "Leeds", "Lyon", "Graz", "Utrecht"],
}
CHINESE = {
    "first": ["伟", "芳", "秀英", "建国", "婷婷"],
    "last": ["王", "李", "张", "欧阳", "陈"],
    "street": ["中山路", "解放街", "南锣鼓巷", "翠湖花园"],
    "city": ["北京", "杭州", "深圳", "武汉"],
}
# The part between the bars must be proposed.
ANSWERS = [
    "Order {order} |left our warehouse today| and goes to {house} {street}, {city}.",
    "We have sent {house}.90 euros |back to your account|, {first}. It takes up to 5 days.",
    "|You can return every item within 30 days|, free of charge.",
    "|I have changed the delivery address| to {first} {last}, {street} {house}, {city}.",
    "|A copy of the invoice is on its way| to {mail}.",
    "Your neighbour {last} in {city} |has accepted the parcel for you|.",
    "|The driver calls you| on {phone} an hour before he arrives.",
    "|You can follow the shipment| at https://post.example/t/{order} from tomorrow.",
    "Frau {last}, Ihre Bestellung {order} |wurde storniert. Das Geld kommt in 3 Tagen zurück|.",
]
CHINESE_ANSWERS = [
    "您的订单{order}|已经发货|，将寄往{city}市{street}{house}号，请注意查收。",
    "|收件人已经改为|{last}{first}，电话{phone}，明天生效。",
    "|退款将在3个工作日内退回|，请耐心等待。",
]
GREETINGS = ["", "", "Hi {first}, ", "Dear {first} {last},\n", "Thanks for waiting, {first}! "]
ENDINGS = ["", "", "", " Have a nice day!", "\nBest, {agent}"]
CHINESE_GREETINGS = ["", "{last}先生您好，", "{last}{first}，"]


def make_up(seed, count):
    """Return messages, and the personal data in them. The shop has no customer's details."""
    rng, drafts, personal = random.Random(seed), [], set()
    for number in range(count):
        is_chinese = number % 4 == 0
        lists = CHINESE if is_chinese else WESTERN
        own = {key: rng.choice([one[0], rng.choice(one[1:])]) for key, one in lists.items()}
        own["order"] = f"{rng.choice(['', 'A-'])}{rng.randrange(1000, 99999)}"
        own["phone"] = f"+49 171 {rng.randrange(10**6, 10**7)}"
        own |= {"mail": f"c{number}@mail.example", "house": str(rng.randrange(31, 200))}
        own["agent"] = rng.choice(["Tom"] * 9 + ["Greta"])
        personal |= set(own.values())
        parts = (
            (CHINESE_GREETINGS, CHINESE_ANSWERS) if is_chinese else (GREETINGS, ANSWERS, ENDINGS)
        )
        text = "".join(map(rng.choice, parts)).replace("|", "").format(**own)
        for guest in range(rng.choice([1] * 18 + [4, 7])):
            customer = f"c{number}-{guest}"
            drafts.append(draft(customer, f"About {own['order']}"))
            drafts.append(draft(customer, text, agent=own["agent"]))
    return drafts, personal


async def store_all(store, drafts):
    await asyncio.gather(*(store_draft(store, one) for one in drafts))
