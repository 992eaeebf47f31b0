replies:
  - name: Other address
    texts:
      en: Of course. What is the address?
    questions: ["Can you send it to my office?", "Can I change the delivery address?"]
  - name: Pick-up point
    texts:
      en: We can also send it to a pick-up point near your home or office.
    questions: ["Can you send it to a shop near my office?"]
  - name: Pay by invoice
    texts:
      en: Schools, clubs and companies can pay by invoice, within 30 days.
    questions: ["Can we pay by invoice?"]
  - name: Asking the courier
    texts:
      en: I'm sorry about the wait. I'm asking the courier now, and will write again today.
    questions: ["My parcel has not arrived."]

# By section.
articles:
  Orders and returns:
    - name: Delivery times and costs
      questions: ["Where is my order?", "When will my order arrive?"]
      texts:
        en: |-
          Order by **15:00**, and your parcel leaves the same day. We e-mail you a tracking link.

          - United Kingdom: the next working day, £4, or free over £60
          - Ireland and the EU: three to four working days, £9
    - name: Returns and exchanges
      questions: ["How do I return something?", "Can I swap it for another size?"]
      texts:
        en: |-
          Returns are free for **60 days**.

          1. Ask us for a label, in the chat or by e-mail.
          2. Take the parcel to any pick-up point.
          3. We send your refund or the other size within three days.
  Choosing gear:
    - name: Find your boot size
      questions: ["Which size do I need?", "Do the Fell boots come in a wide fit?"]
      texts:
        en: |-
          The Fell boots run a little small, so take **half a size up**. Every size also comes in a wide fit.

          Try them indoors in the evening, with your walking socks. A finger should fit behind your heel.
    - name: Flying with a pack
      questions: ["Is the Scout 38 cabin size?"]
      texts:
        en: The Scout 38 measures 55 × 32 × 22 cm, which most airlines allow in the cabin. Tent pegs must go in the hold.
  Care and repairs:
    - name: The five-year warranty
      questions: ["Do you repair tents?"]
      texts:
        en: We repair every tent, pack and sleeping bag free of charge for **five years**. A photo of the damage is all we need.
    - name: Washing a sleeping bag
      questions: ["Can I wash down?"]
      texts:
        en: Wash it at 30 °C with down soap. Tumble it on low heat with three tennis balls, until no lumps are left.
