"""How mail programs quote, written from memory of their output; none is a captured e-mail.

Each is what follows the new text of a reply.
"""

TEXT = {
    "one line": "From: help@shop.exampleSent: 3/3/25 9:14 AMTo: AnnaSubject: Tent\nWhich size?",
    "Notes": "Mia Berg\n03/03/2025 09:14 AM\n\nTo: Anna\ncc:\nSubject: Tent\n\nWhich size?",
    "GMX app": "Am 03.03.25 um 09:14 schrieb Shop\nVon: Shop\nAn: Anna\nWhich size?",
    "verb in a title": "---- Shop wrote ----\n\nWhich size?",
    "only an address": "help@shop.example wrote:\n\nWhich size?",
    "Markdown": "**From:** help@shop.example\n**To:** Anna\n**Subject:** Tent\n\nWhich size?",
    "Gmail, English": (
        "On Mon, Mar 3, 2025 at 9:14\u202fAM Mia at Tent Shop <\nhelp+k3y@shop.example> wrote:\n\n"
        "> Which size?\n>"
    ),
    "Gmail, German": (
        "Am Mo., 3. März 2025 um 09:14 Uhr schrieb Tent Shop <help@shop.example\n>:\n\n> Größe?"
    ),
    "Gmail, French": (
        "Le lun. 3 mars 2025 à 09:14, Tent Shop <help@shop.example> a\nécrit :\n\n> Taille ?"
    ),
    "Gmail, Japanese": "2025年3月3日(月) 9:14 Tent Shop <help@shop.example>:\n\n> サイズは",
    "Gmail, Korean": "2025년 3월 3일 (월) 오전 9:14, Shop <help@shop.example>님이 작성:\n\n> 크기",
    "Gmail, Chinese": "Shop <help@shop.example> 于2025年3月3日周一 09:14写道：\n\n> 什么尺寸",
    "Gmail, Arabic": (
        "\u202bفي الاثنين، 3 مارس 2025 في 9:14 ص تمت كتابة ما يلي بواسطة "
        "\u202aShop\u202c\u200f <\u202a\n"
        "help@shop.example\u202c\u200f>:\u202c\n\n> ما المقاس"
    ),
    "Gmail, Turkish": (
        "Shop <help@shop.example>, 3 Mar 2025 Pzt, 09:14 tarihinde şunu\nyazdı:\n\n> Hangi boy?"
    ),
    "Gmail, Hungarian": (
        "Shop <help@shop.example> ezt írta (időpont: 2025. márc. 3., H,\n9:14):\n\n> Mekkora?"
    ),
    "Gmail, name first": (
        "Shop <help@shop.example> schrieb am Mo., 3.\nMärz 2025, 09:14:\n\n> Größe?"
    ),
    "Gmail, Swahili": "Jumatatu, 3 Mac 2025, 09:14 Shop <help@shop.example> aliandika:\n\n> Ipi?",
    "Apple Mail, English": "> On 3 Mar 2025, at 09:14, Shop <help@shop.example> wrote:\n>\n> Size?",
    "Apple Mail, Spanish": (
        "Enviado desde mi iPhone\n\n"
        "> El 3 mar 2025, a las 9:14, Shop <help@shop.example> escribió:\n> \n> \ufeff¿Talla?"
    ),
    "Apple Mail, Japanese": "> 2025/03/03 9:14、Shop <help@shop.example>のメール:\n> \n> サイズは",
    "Apple Mail, Chinese": (
        "发自我的iPhone\n\n"
        "> 在 2025年3月3日，09:14，Shop <help@shop.example> 写道：\n> \n> 什么尺寸"
    ),
    "Outlook, English": (
        "Get Outlook for iOS<https://aka.ms/o0ukef>\n________________________________\n"
        "From: Shop <help@shop.example>\nSent: Monday, March 3, 2025 9:14:00 AM\n"
        "To: Anna <anna@home.example>\nSubject: Your question\n\nWhich size?"
    ),
    "Outlook, German, through Gmail": (
        "*Von:* Shop <help@shop.example>\n*Gesendet:* Montag, 3. März 2025 09:14\n"
        "*An:* Anna\n*Betreff:* Ihre Frage\n\nWelche Größe?"
    ),
    "Outlook, Russian": (
        "От: Shop\nОтправлено: 3 марта 2025 г. 9:14\nКому: Анна\nТема: Вопрос\n\nКакой размер?"
    ),
    "Outlook, Japanese": (
        "差出人: Shop <help@shop.example>\n送信日時: 2025年3月3日 9:14\n"
        "宛先: Anna\n件名: 質問\n\nサイズは"
    ),
    "Outlook, Welsh": (
        "Oddi wrth: Shop <help@shop.example>\nAnfonwyd: 3 Mawrth 2025 09:14\n"
        "At: anna@home.example\nPwnc: Cwestiwn\n\nPa faint?"
    ),
    "QQ": (
        "------------------&nbsp;原始邮件&nbsp;------------------\n"
        f'发件人:{" " * 500}"Shop"{" " * 80}<help@shop.example&gt;;\n'
        "发送时间:&nbsp;2025年3月3日(星期一) 上午9:14\n"
        '收件人:&nbsp;"安娜"<10001@qq.example&gt;;\n\n主题:&nbsp;您的问题\n\n\n\n什么尺寸'
    ),
    "QQ, app": (
        '---原始邮件---\n发件人: "Shop"<help@shop.example&gt;\n'
        "发送时间: 2025年3月3日(周一) 上午9:14\n"
        '收件人: "安娜"<10001@qq.example&gt;;\n主题: 您的问题\n\n什么尺寸'
    ),
    "QQ, new web mail": (
        "原始邮件\n\n\n发件人：Shop <help@shop.example&gt;\n发件时间：2025年3月3日 09:14\n"
        "收件人：安娜 <10001@qq.example&gt;\n主题：您的问题\n\n什么尺寸"
    ),
    "163": '在 2025-03-03 09:14:00，"Shop" <help@shop.example> 写道：\n\n什么尺寸',
    "163, English": 'At 2025-03-03 09:14:00, "Shop" <help@shop.example> wrote:\n>Which size?',
    "163, app": (
        "---- 回复的原邮件 ----\n| 发件人 | Shop<help@shop.example> |\n"
        "| 日期 | 2025年03月03日 09:14 |\n"
        "| 收件人 | anna@163.example |\n| 主题 | 您的问题 |\n什么尺寸"
    ),
    "Foxmail": (
        " \n发件人： Shop\n发送时间： 2025-03-03 09:14\n收件人： anna\n主题： 您的问题\n什么尺寸"
    ),
    "Foxmail, English": "From: Shop\nDate: 2025-03-03 09:14\nTo: anna\nSubject: Hello\nWhich size?",
    "Thunderbird": "Am 03.03.25 um 09:14 schrieb Tent Shop:\n> Größe?\n\n-- \nAnna Berg\nBerg GmbH",
}

HTML = {
    "Gmail": (
        '<br><div class="gmail_quote"><div class="gmail_attr">El lun, 3 mar 2025 a las 9:14, Shop '
        '(&lt;<a href="mailto:help@shop.example">help@shop.example</a>&gt;) escribió:<br></div>'
        '<blockquote class="gmail_quote"><p>¿Talla?</p></blockquote></div>'
    ),
    "Apple Mail": (
        '<div><br><blockquote type="cite">Le 3 mars 2025 à 09:14, Shop &lt;help@shop.example&gt; '
        'a écrit&nbsp;:<br><br></blockquote></div><blockquote type="cite">Taille ?</blockquote>'
    ),
    "Outlook": (
        '<hr><div id="divRplyFwdMsg"><b>Van:</b> Shop &lt;help@shop.example&gt;<br>'
        "<b>Verzonden:</b> maandag 3 maart 2025 09:14<br><b>Aan:</b> Anna<br>"
        "<b>Onderwerp:</b> Vraag<div>&nbsp;</div></div><div>Welke maat?</div>"
    ),
    "QQ": (
        "<div>------------------&nbsp;原始邮件&nbsp;------------------</div><div>"
        '<div><b>发件人:</b> "Shop" &lt;help@shop.example&gt;;</div>'
        "<div><b>发送时间:</b>&nbsp;2025年3月3日(星期一) 上午9:14</div>"
        "<div><b>收件人:</b>&nbsp;安娜</div><div><b>主题:</b>&nbsp;问题</div></div>什么尺寸"
    ),
    "163": (
        '<p>在 2025-03-03 09:14:00，"Shop" &lt;help@shop.example&gt; 写道：</p>'
        '<blockquote id="isReplyContent">什么尺寸</blockquote>'
    ),
    "163, app": (
        "<div>---- 回复的原邮件 ----</div>"
        "<table><tr><td>发件人</td><td>Shop&lt;help@shop.example&gt;"
        "</td></tr><tr><td>日期</td><td>2025年03月03日 09:14</td></tr></table><div>什么尺寸</div>"
    ),
    "Foxmail": (
        "<blockquote><div>&nbsp;</div><div><b>发件人：</b>&nbsp;<a href='mailto:help@shop.example'>"
        "Shop</a></div><div><b>发送时间：</b>&nbsp;2025-03-03&nbsp;09:14</div>"
        "<div><b>收件人：</b>&nbsp;anna</div><div>什么尺寸</div></blockquote>"
    ),
}

_HEADER = "From: Post <a@post.example>\nDate: 3 March 2025 09:14\nSubject: Parcel\nTo: Anna\n\nLost"
FORWARDS = {
    "Gmail": f"---------- Forwarded message ---------\n{_HEADER}",
    "Thunderbird, German": f"-------- Weitergeleitete Nachricht --------\n{_HEADER}",
    "Apple Mail, French": "> Début du message réexpédié :\n>\n> De: Post <a@post.example>\n> Perdu",
    "Apple Mail, Chinese": "下面是被转发的邮件：\n\n> 发件人: Post <a@post.example>\n> 丢失",
    "163": f"---- 转发的原邮件 ----\n{_HEADER}",
    "with history": (
        f"----- Forwarded Message -----\n{_HEADER}\n\n"
        "On 2 March 2025 at 10:00, Anna <anna@home.example> wrote:\n> Where is it?"
    ),
}
