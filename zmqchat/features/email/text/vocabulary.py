"""The words that mail programs put around a quote or a forward, as case-insensitive patterns."""

import re


def _any_of(words: str, before: str = "", after: str = "") -> re.Pattern[str]:
    """Compile alternatives that are separated by white space; ``_`` stands for a space."""
    choices = "|".join(words.split()).replace("_", " ")
    return re.compile(f"{before}(?:{choices}){after}", re.IGNORECASE)


# The labels of a copied header.
FROM = _any_of(
    """author
    from von de da van fra från frá od от від від_кого от_кого lähettäjä saatja feladó kimden
    gönderen de_la expeditor expéditeur mittente remitente nadawca odesílatel šalje nuo no από dari
    daripada từ จาก من از מאת प्रेषक 发件人 寄件者 寄件人 發件人 差出人 送信元 送信者 보낸_?사람"""
)
TO = _any_of(
    """to an à a para per_a aan til till do komu pre za кому до vastaanottaja adressaat címzett
    kime alıcı către pour destinataire adresat prima kam προς kepada đến tới ถึง إلى به אל प्रति
    收件人 收件者 宛先 送信先 받는_?사람"""
)
COPY = _any_of("cc kopie copie copia cópia kopia? копия 抄送 副本")
SUBJECT = _any_of(
    """subject betreff objet sujet asunto assunto assumpte oggetto onderwerp emne ämne efni aihe
    teema temat předmět predmet zadeva tárgy konu subiect(?:ul)? tema tēma тема относно θέμα
    subjek perihal chủ_đề tiêu_đề เรื่อง الموضوع موضوع נושא विषय 主题 主旨 主題 件名 제목"""
)

# The labels of a contact form. The first may be a part of one, as in "Your e-mail address".
EMAIL_FIELD = _any_of(
    r"""e-?_?mail \bmail courriel correo correio correu e-?po[sš]t posta_elettronica sähköposti
    netfang paštas e-pasts почт пошт имейл ηλεκτρονικ surel e-?mel بريد ایمیل דוא.ל מייל ईमेल อีเมล
    邮箱 郵箱 信箱 电子邮件 電子郵件 メール 이메일 reply-to"""
)
_YOUR = r"(?:(?:your|full|customer|ihr|dein|votre|[ts]u|seu|uw|je|ваше)[ _-]|您的|お)?"
NAME_FIELD = _any_of(
    """name nom(?:_complet)? nom(?:br)?e(?:_completo)? nome_e_cognome naam navn namn nafn nimi
    imię_i_nazwisko jméno meno ime név nume vardas vārds ad_soyad adınız isim имя фио ім.я име
    όνομα nama họ_(?:và_)?tên الاسم نام שם नाम ชื่อ 姓名 名字 名前 氏名 이름 성명""",
    before=_YOUR,
)
FIRST_NAME_FIELD = _any_of(
    "first.?name vorname prénom voornaam fornavn förnamn etunimi imię prenume", before=_YOUR
)
LAST_NAME_FIELD = _any_of(
    """last.?name surname nachname apellidos? cognome sobrenome apelido achternaam efterna[vm]n
    etternavn sukunimi nazwisko příjmení soyad фамилия прізвище""",
    before=_YOUR,
)

# The verb of "On 3 May, Anna wrote:". Only people write "I wrote:".
WROTE = _any_of(
    r"""wrote writes schrieb a_écrit escribió escreveu ha_scritto ha_escrit va_escriure schreef
    geschreven skrev skrifaði kirjoitti kirjutas napisał\S* pisze napsal\S* napísal\S* napisao
    napisal\S* írta yazdı a_scris rašė rakstīja написа\S* пишет пише έγραψε menulis đã_viết
    เขียนว่า كتب نوشت כתב\S* מאת ने_लिखा 写道 寫道 のメール のメッセージ 書きました 작성
    napisana_przez napisala zapisal\S* ha_escrito escribiu sumulat aliandika লিখেছেন
    писал\(а\) напісаў 寫到 viết skreiv shkroi""",
    before=r"(?<!\bI )(?<!\bwe )(?<!\bich )(?<![a-z])",
    after=r"(?![a-z]| to )",
)
# The first word of such a line.
ON = _any_of("on am le el em il op den dne dňa dnia w_dniu pada vào în στις на 在 於", after=r"\b")

ORIGINAL_MESSAGE = _any_of(
    """original_?(?:message|mail|nachricht|meddelande) reply_message replied_message
    ursprüngliche_nachricht original-nachricht message_d.origine message_original mail_original
    mensaje_original mensagem_original messaggio_originale missatge_original
    oorspronkelijk_bericht origineel_bericht oprindelig_(?:meddelelse|besked) opprinnelig_melding
    ursprungligt_meddelande alkuperäinen_viesti oryginalna_wiadomość wiadomość_oryginalna
    původní_(?:zpráva|e-mail) pôvodná_správa eredeti_üzenet mesaj_original orijinal_mesaj
    özgün_ileti исходное_сообщение вихідне_повідомлення αρχικό_μήνυμα pesan_asli
    reply_separator původní_email izvorna_poruka izvirno_sporočilo оригинално_писмо tin_nhắn_gốc
    ursprunglig_e-post oorspronkelijke_e-mail e-mail_d.origine الرسالة_الأصلية הודעה_מקורית
    原始邮件 原始郵件 回复的原邮件 原邮件 元のメッセージ 원본_메(?:시지|일)"""
)
# Parts of the line above a forward.
FORWARDED = _any_of(
    """forward weitergeleitet transféré réexpédié reenvia encaminhad inoltrat doorgestuurd
    videresend vidarebefordr välitet edelleenlähet edastatud przekazan přeposl přesměr preposl
    proslijeđ posredovan továbbít iletilen yönlendirilen redirecţion redirecțion persiųst pārsūt
    пересыла переслан переадресов перенаправ препрате προωθ diteruskan chuyển_tiếp ส่งต่อ
    توجيه הועבר 转发 轉寄 轉發 転送 전달 transmis iletilmiş"""
)
# Prefixes of a subject. "VS" is missing: it marks a forward in Danish, and a reply in Finnish.
FORWARD_PREFIX = _any_of(
    """fwd? wg tr rv enc i doorst vb vl pd továbbítás ilt İlt πρθ пересл trs 转发 轉寄 轉發 転送
    전달 videresend redir[.]""",
    before=r"\s*+(?:\[[^\]]{1,40}\]\s*+)?\[?",
    after=r"\s*+[:\uff1a]",
)

# A sender's hint that there are answers inside the quote.
ANSWERS_INSIDE = _any_of(
    r"""(?:answers?|comments|repl(?:y|ies)|responses?|notes)\b.{0,20}\b(?:below|in-?line)
    see_in-?line (?:answers|comments|replies|responses|below)\b.{0,20}\bin_(?:red|blue|green|bold)
    (?:antworten|kommentare|anmerkungen)\b.{0,25}\b(?:unten|im_text|in_rot)
    (?:réponses|commentaires)\b.{0,25}\b(?:ci-dessous|en_rouge|dans_le_texte)
    (?:respuestas|respostas)\b.{0,25}\b(?:abajo|abaixo|en_rojo|em_vermelho)
    (?:回复|答复)(?:如下|见下) 见下[文方]"""
)
# The complete line that a phone adds.
DEVICE_LINE = _any_of(
    """sent_from_my_{0} get_outlook_for_{0} von_meinem_{0}_gesendet envoyé_(?:de|depuis)_mon_{0}
    enviado_(?:desde_mi|do_meu)_{0} inviato_da_{0} verstuurd_vanaf_mijn_{0} sendt_fra_min_{0}
    skickat_från_min_{0} отправлено_с_{0} 发自我的{0} 從我的{0}傳送 {0}から送信
    sent_from_(?:outlook|yahoo_mail)_(?:for|on)_{0} gesendet_von_outlook_für_{0} enviado_do_{0}
    envoyé_à_partir_de_(?:mon|outlook_pour)_{0} verzonden_vanuit_outlook_voor_{0} lähetetty_{0}sta
    wysłane_z_{0}.a odesláno_z_iphonu 나의_{0}에서_보냄""".format(
        "(?:iphone|ipad|ios|android|galaxy|blackberry)"
    ),
    after=r"(?: ?[<(]https?://\S+)?",
)
# The complete line above a sender's name.
SIGN_OFF = _any_of(
    r"""(?:(?:with_)?(?:kind|kindest|best|warm)_)?regards best(?:_wishes)? all_the_best
    (?:yours_)?(?:sincerely|faithfully) (?:(?:viele|liebe|beste|schöne|freundliche)_)?grü(?:ß|ss)e
    mit_(?:freundlichen|besten)_grü(?:ß|ss)en gruß mfg lg vg (?:bien_)?cordialement bien_à_vous
    (?:un_)?saludos?(?:_cordiales)? atentamente (?:cordiali|distinti)_saluti atenciosamente
    (?:com_os_melhores_)?cumprimentos met_vriendelijke_groet(?:en)? groet(?:en|jes) pozdrawiam
    z_poważaniem с_уважением saygılarımla 此致 祝好""",
    after=r"[,.!]?",
)
# The verb of Outlook's "[like] Anna reacted to your message:".
REACTED = _any_of("reacted reagiert réagi reaccion reagi[ut] gereageerd reager[ae] zareagowa")
