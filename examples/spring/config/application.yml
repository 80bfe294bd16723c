# Both services read this document.
shop:
  currency: ${SHOP_CURRENCY:EUR}
